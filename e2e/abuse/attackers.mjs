/**
 * The attackers: a process of its own, so that it shares no thread with those who measure. It reads a job (JSON) on standard
 * input and prints what it did (JSON).
 *
 * Job: { kind, port, tlsPort, uninspectedTlsPort, seconds, from, percent }; result: { opened, answered, sentBytes, cpuMs }.
 *
 * Real attackers have machines of their own. Here they share the server's cores, so they take at most `percent` of one
 * core: above that they rest before they send the next piece.
 */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { RecordWriter } from '@coffer/testing';
import { pause } from '../harness/program.mjs';
import { KINDS } from './kinds.mjs';

const job = JSON.parse(await text(process.stdin));
const kind = KINDS.find(({ name }) => name === job.kind);
const tlsPort = kind.uninspected ? job.uninspectedTlsPort : job.tlsPort;
const toSend = kind.piece?.();
const tls = { port: tlsPort, rejectUnauthorized: false, secureContext: createSecureContext(kind.shows?.()) };
const ANSWER = Buffer.from('HTTP/1.1 ');
/** Between the end of a connection and the next one in its place. */
const REOPEN_MS = 5;
/** A client that hangs up after so many bytes leaves the server this long with them. */
const BEFORE_HANGING_UP_MS = 1500;

const did = { opened: 0, answered: 0, sentBytes: 0 };
const beginMs = performance.now();
const cpuAtBegin = process.cpuUsage();
const over = () => performance.now() - beginMs >= job.seconds * 1000;
const cpuMs = () => {
  const { user, system } = process.cpuUsage(cpuAtBegin);
  return (user + system) / 1000;
};

async function restWhereTooBusy() {
  for (;;) {
    const excessMs = cpuMs() - ((performance.now() - beginMs) * job.percent) / 100;
    // a tenth of a second may be taken at once: large pieces cost that much
    if (excessMs < 100) return;
    await pause(10);
  }
}

let number = 10_000_000;
function numbered({ bytes, marks }) {
  for (const mark of marks) bytes.latin1Write(String(number++), mark);
  return bytes;
}

const countIn = (data) => {
  let count = 0;
  for (let at = data.indexOf(ANSWER); at >= 0; at = data.indexOf(ANSWER, at + ANSWER.length)) count++;
  return count;
};

/** Counts the beginnings of answers in what arrives, piece by piece; one may be cut in two. */
function answerCounter() {
  const most = ANSWER.length - 1;
  let end = Buffer.alloc(0);
  return (data) => {
    const seam = Buffer.concat([end, data.subarray(0, most)]);
    end = data.length < most ? seam.subarray(-most) : data.subarray(-most);
    return countIn(data) + countIn(seam);
  };
}

/** What a connection does once it is open, until it ends. */
async function attack(socket) {
  let wake = () => undefined;
  let owed = 0;
  for (const event of ['drain', 'close']) socket.on(event, () => wake());
  const answersIn = answerCounter();
  if (kind.deaf) socket.pause();
  else
    socket.on('data', (data) => {
      const count = answersIn(data);
      did.answered += count;
      owed -= count;
      wake();
    });
  const until = async (condition) => {
    while (!socket.destroyed && !condition()) await new Promise((resolve) => (wake = resolve));
  };
  if (kind.goneMs !== undefined) setTimeout(() => socket.destroy(), kind.goneMs);
  if (toSend === undefined) return;
  if (kind.dripMs !== undefined) return drip(socket);
  let sentBytes = 0;
  while (!socket.destroyed) {
    await restWhereTooBusy();
    owed = Math.max(0, owed) + toSend.answers;
    sentBytes += toSend.bytes.length;
    did.sentBytes += toSend.bytes.length;
    socket.write(numbered(toSend));
    await until(() => !socket.writableNeedDrain);
    if (kind.once) return;
    if (sentBytes >= kind.bytes) {
      await pause(BEFORE_HANGING_UP_MS);
      socket.destroy();
    }
    if (!kind.ahead) await until(() => owed <= 0);
  }
}

async function drip(socket) {
  for (let at = 0; at < toSend.bytes.length && !socket.destroyed; at++) {
    socket.write(toSend.bytes.subarray(at, at + 1));
    did.sentBytes++;
    await pause(kind.dripMs);
  }
}

/** @param {RecordWriter} writer @returns {Promise<Buffer>} what it sends next */
async function prepareRecords(writer) {
  const prepared = [];
  do {
    await restWhereTooBusy();
    prepared.push(Buffer.concat(kind.records(writer)));
    if (kind.burst) await pause(0);
  } while (kind.burst && !writer.socket.destroyed && performance.now() - beginMs < job.seconds * 750);
  return Buffer.concat(prepared);
}

async function sendRecords() {
  const writer = await RecordWriter.open(tlsPort, job.from);
  while (!writer.socket.destroyed) {
    const bytes = await prepareRecords(writer);
    did.sentBytes += bytes.length;
    await new Promise((resolve) => writer.socket.write(bytes, resolve));
  }
}

async function open() {
  await restWhereTooBusy();
  if (over()) return;
  did.opened++;
  if (kind.records) {
    const again = () => setTimeout(open, REOPEN_MS);
    sendRecords().then(again, again);
    return;
  }
  const socket = kind.tls
    ? connectTls({ ...tls, host: '127.0.0.1', localAddress: job.from })
    : connect({ host: '127.0.0.1', port: kind.plainToTls ? tlsPort : job.port, localAddress: job.from });
  // being refused or cut off is what attackers expect: `close` follows
  socket.on('error', () => socket.destroy());
  socket.once('close', () => setTimeout(open, REOPEN_MS));
  if (kind.tls) socket.once('secureConnect', () => socket.destroy());
  else socket.once('connect', () => attack(socket));
}

for (let count = 0; count < (kind.connections ?? 8); count++) void open();
await pause(job.seconds * 1000);
process.stdout.write(JSON.stringify({ ...did, cpuMs: cpuMs() }), () => process.exit(0));
