import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Clock } from '@coffer/kernel';
import { LogGate, systemClock } from '@coffer/kernel';
import { recordHello, until } from '@coffer/testing';
import { ownCurveChain } from '@coffer/testing/certificates';
import { encodeMessage } from 'raft-ts';
import type { Connection, ConnectionHandler } from './connection.ts';
import { requestHead } from './forward-frames.ts';
import { FrameReader, FrameType } from './frame.ts';
import { doorName } from './node-name.ts';
import { receiveSnapshot } from './snapshot-receiver.ts';
import { codec, heartbeat, recordingLog, TestCluster } from './test-transport.fixture.ts';
import type { RawClient, TestNode } from './test-transport.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

/** A bare connection to a node's port. */
async function bare(to: TestNode): Promise<{ readonly socket: Socket; closed: boolean }> {
  const socket = connect(Number(new URL(to.address.clusterAddress).port), '127.0.0.1');
  const opened = { socket, closed: false };
  socket.on('error', () => undefined);
  socket.on('close', () => (opened.closed = true));
  cluster.onClose(() => socket.destroy());
  await new Promise((resolve) => socket.once('connect', resolve));
  return opened;
}

async function entered(
  to: TestNode,
  asNode: string,
  protocol: 'coffer-raft/1' | 'coffer-forward/1',
): Promise<RawClient> {
  const client = await cluster.rawClient(to.address, asNode, protocol);
  await client.hello(asNode);
  expect(client.closed).toBe(false);
  return client;
}

const frameOf = (type: number, ...parts: readonly Uint8Array[]): Buffer => {
  const payload = Buffer.concat(parts);
  const header = Buffer.alloc(5);
  header.writeUInt32BE(payload.length + 1);
  header[4] = type;
  return Buffer.concat([header, payload]);
};

describe('a flooded cluster port', () => {
  it('turns out who says nothing when others come, and lets nodes in all the same', async () => {
    const a = await cluster.node('a', { limits: { unknownMax: 3 } });
    const first = await bare(a);
    const second = await bare(a);
    const others = [await bare(a), await bare(a), await bare(a)];
    await until(() => first.closed && second.closed);
    expect(others.map(({ closed }) => closed)).toEqual([false, false, false]);
    const b = await cluster.node('b');
    cluster.introduce(a, b);
    await until(() => {
      b.transport.send([heartbeat(2, 1, 1)]);
      return a.got.length > 0;
    });
    // No other connection was closed for a node that has come in.
    const c = await entered(a, 'b', 'coffer-forward/1');
    const more = [await bare(a), await bare(a), await bare(a)];
    await until(() => others.every(({ closed }) => closed));
    expect(more.map(({ closed }) => closed)).toEqual([false, false, false]);
    expect(c.closed).toBe(false);
  });

  it('ends a handshake that does not come to its end', async () => {
    const a = await cluster.node('a', { limits: { connectTimeoutMs: 50 } });
    const silent = await bare(a);
    const half = await bare(a);
    half.socket.write(Buffer.from('1603010200010001fc0303', 'hex'));
    await until(() => silent.closed && half.closed);
  });

  it('computes nothing for who does not know the cluster, and says so', async () => {
    const a = await cluster.node('a');
    const heard: Buffer[] = [];
    for (const name of ['a.coffer.internal', doorName('another'), 'x']) {
      const { socket } = await bare(a);
      socket.write(await recordHello(name));
      for await (const piece of socket) heard.push(piece as Buffer);
    }
    expect(heard.map((alert) => alert.toString('hex'))).toEqual(Array(3).fill('15030300020270'));
    expect(a.lines.filter(({ message }) => message.includes('does not trust'))).toHaveLength(1);
  });

  it('has no certificates checked that take long, also of who has learned its name', async () => {
    const a = await cluster.node('a');
    const socket = connectTls({
      port: Number(new URL(a.address.clusterAddress).port),
      servername: doorName(cluster.tls.caCertificate),
      rejectUnauthorized: false,
      ...ownCurveChain(2, false),
    });
    cluster.onClose(() => socket.destroy());
    socket.on('error', () => undefined);
    await until(() => a.lines.some(({ fields }) => fields?.['code'] === 'RangeError'));
  });

  it('begins a few handshakes in each turn of the loop, however many ask at once', async () => {
    const a = await cluster.node('a');
    const door = doorName(cluster.tls.caCertificate);
    const hellos = await Promise.all(Array.from({ length: 40 }, () => recordHello(door)));
    const strangers = await Promise.all(hellos.map(() => bare(a)));
    // One is accepted in each turn.
    for (let turns = 0; turns < 2 * strangers.length; turns++) await new Promise(setImmediate);
    let answered = 0;
    // On a busy machine a handshake's time may be over before its turn: nobody waits for that one.
    let gone = 0;
    for (const { socket } of strangers)
      socket.once('data', () => answered++).once('close', () => (gone += Number(socket.bytesRead === 0)));
    for (const [at, { socket }] of strangers.entries()) socket.write(hellos[at] as Buffer);
    let most = 0;
    for (let before = 0; answered + gone < strangers.length; before = answered) {
      await new Promise(setImmediate);
      most = Math.max(most, answered - before);
    }
    expect(most).toBeLessThanOrEqual(8);
    expect(answered).toBeGreaterThan(8);
  });

  it.each([
    ['coffer-raft/1', 2],
    ['coffer-forward/1', 3],
  ] as const)('keeps the newest connections of a node: for %s, %i', async (protocol, max) => {
    // Only the limit may close a connection here, not its silence. And the real node opens none of its own.
    const a = await cluster.node('a', { limits: { pingMs: 60_000 } });
    const b = await cluster.node('b');
    cluster.introduce(a, b);
    await b.transport.close();
    const clients: RawClient[] = [];
    for (let count = 0; count <= max; count++) clients.push(await entered(a, 'b', protocol));
    await until(() => clients[0]?.closed === true);
    expect(clients.map(({ closed }) => closed)).toEqual([true, ...Array<boolean>(max).fill(false)]);
  });

  it('has few connections of nodes that it does not know', async () => {
    const a = await cluster.node('a');
    const strangers: RawClient[] = [];
    for (let count = 0; count < 10; count++) strangers.push(await entered(a, `s${String(count)}`, 'coffer-raft/1'));
    await until(() => strangers[1]?.closed === true);
    expect(strangers.filter(({ closed }) => closed)).toHaveLength(2);
  });

  it('deals with many small frames in turns, and with all of them, in order', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    cluster.introduce(a, b);
    const client = await entered(a, 'b', 'coffer-raft/1');
    const frames = Array.from({ length: 5000 }, (_, round) =>
      frameOf(FrameType.message, encodeMessage(heartbeat(2, 1, round + 1))),
    );
    let most = 0;
    let counting = true;
    let before = a.got.length;
    const count = (): void => {
      most = Math.max(most, a.got.length - before);
      before = a.got.length;
      if (counting) setImmediate(count);
    };
    count();
    client.socket.write(Buffer.concat(frames));
    await until(() => a.got.length >= 5000);
    counting = false;
    expect(a.got.flatMap((message) => (message.kind === 'heartbeat' ? [message.round] : []))).toEqual(
      frames.map((_, at) => at + 1),
    );
    expect(most).toBeLessThanOrEqual(64);
  });

  it('reads no further requests while those under way are long', async () => {
    const a = await cluster.node('a', { limits: { inFlightBytesMax: 2500 } });
    const b = await cluster.node('b');
    cluster.introduce(a, b);
    const waiting: (() => void)[] = [];
    a.transport.forward.serve(
      'ask',
      (payload) => new Promise((resolve) => waiting.push(() => resolve(payload.subarray(0, 1)))),
    );
    const client = await entered(a, 'b', 'coffer-forward/1');
    for (let id = 1; id <= 3; id++)
      client.frame(FrameType.request, Buffer.concat([requestHead(id, 'ask'), Buffer.alloc(1000)]));
    await until(() => waiting.length === 3);
    for (let id = 4; id <= 6; id++)
      client.frame(FrameType.request, Buffer.concat([requestHead(id, 'ask'), Buffer.alloc(1000)]));
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(waiting).toHaveLength(3);
    for (const go of waiting.splice(0)) go();
    await until(() => waiting.length === 3);
    for (const go of waiting.splice(0)) go();
    await until(() => client.frames.filter(({ type }) => type === FrameType.response).length === 6);
  });
});

describe('a reader of frames', () => {
  it('tells so many as it may, and goes on where it was', () => {
    const told: number[] = [];
    const reader = new FrameReader(100, (_type, payload) => told.push(payload[0] as number));
    const all = Buffer.concat([1, 2, 3, 4, 5].map((number) => frameOf(FrameType.message, Uint8Array.of(number))));
    reader.framesLeft = 2;
    expect(reader.push(all.subarray(0, 3))).toBe(3);
    const used = reader.push(all.subarray(3));
    expect(told).toEqual([1, 2]);
    expect(reader.push(all.subarray(3 + used))).toBe(0);
    reader.framesLeft = 10;
    expect(reader.push(all.subarray(3 + used))).toBe(all.length - 3 - used);
    expect(told).toEqual([1, 2, 3, 4, 5]);
  });
});

describe('a snapshot that arrives', () => {
  it('is given up when it does not go on for a minute', () => {
    let handler: ConnectionHandler | undefined;
    const ended: string[] = [];
    const connection = {
      handOver: (taken: ConnectionHandler) => (handler = taken),
      destroy: (reason?: Error) => void ended.push(String(reason?.message)),
    } as unknown as Connection;
    let look: () => void = () => undefined;
    const clock: Clock = { ...systemClock, every: (_ms, tick) => ((look = tick), () => undefined) };
    const { log } = recordingLog();
    const means = { decode: codec.decode, listener: () => new Promise<void>(() => undefined), clock, log };
    receiveSnapshot(connection, 'n', { ...means, gate: new LogGate(clock), onClose: () => undefined });
    const membership = { voters: [1, 2], votersOutgoing: [], learners: [], learnersNext: [] };
    const snapshot = { index: 12, term: 3, membership };
    handler?.onFrame(FrameType.snapshotBegin, encodeMessage({ kind: 'snapshot', from: 1, to: 2, term: 3, snapshot }));
    for (let count = 0; count < 12; count++) look();
    handler?.onFrame(FrameType.snapshotChunk, new Uint8Array(10));
    for (let count = 0; count < 12; count++) look();
    expect(ended).toEqual([]);
    look();
    expect(ended).toEqual(['the snapshot transfer stalled']);
  });
});
