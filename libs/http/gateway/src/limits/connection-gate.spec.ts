import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { PassThrough, finished } from 'node:stream';
import { until } from '@coffer/testing';
import { jest } from '@jest/globals';
import { GatewayLimits } from './gateway-limits.ts';
import { Listener } from '../listener/listener.ts';
import type { RequestHandler } from '../request-handler.ts';
import { ConnectionGate } from './connection-gate.ts';
import type { Client, Serve, ConnectionGateDeps } from './connection-gate.ts';

const listeners: Listener[] = [];
afterEach(async () => {
  await Promise.all(listeners.splice(0).map((listener) => listener.close(0)));
});

async function open(handle: Serve, limits = new GatewayLimits()): Promise<number> {
  const options = { host: '127.0.0.1', port: 0, headerTimeoutMs: 10_000, writeTimeoutMs: 0, idleTimeoutMs: 10_000 };
  const listener = new Listener({ handle } as unknown as RequestHandler, handle, options, limits);
  await listener.open();
  listeners.push(listener);
  return listener.port;
}

interface Talk {
  readonly socket: Socket;
  readonly heard: () => string;
  /** Resolves when it ends. */
  readonly ended: Promise<string>;
}

function dial(port: number): Talk {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  let heard = '';
  socket.on('data', (chunk: Buffer) => (heard += chunk.toString('latin1')));
  socket.on('error', () => undefined);
  return { socket, heard: () => heard, ended: new Promise((resolve) => socket.on('close', () => resolve(heard))) };
}

const soon = (ms = 2): Promise<void> => new Promise((next) => setTimeout(next, ms));
const message = (path: string, last = false): string =>
  `GET /v1/${path} HTTP/1.1\r\nHost: x\r\n${last ? 'Connection: close\r\n' : ''}\r\n`;
const bodiesOf = (heard: string): readonly string[] => heard.match(/<[^>]*>/g) ?? [];

/** Numbers that are the same in each run. */
function numbers(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return (state >>> 8) % below;
  };
}

/** Answers with what it got, soon or later, now and then before the body has come. */
function echo(next: (below: number) => number): Serve {
  return (incoming: IncomingMessage, response: ServerResponse) => {
    const sum = createHash('sha256');
    const answer = (): void => {
      const told = `<${String(incoming.method)} ${String(incoming.url)} ${sum.digest('hex').slice(0, 12)}>`;
      if (next(3) === 0) setTimeout(() => response.end(told), next(3));
      else response.end(told);
    };
    if (incoming.url?.endsWith('early')) {
      answer();
      return;
    }
    incoming.on('data', (chunk: Buffer) => sum.update(chunk));
    finished(incoming, answer);
  };
}

function randomMessage(next: (below: number) => number, at: number): string {
  const method = ['GET', 'LIST', 'POST', 'PUT', 'SCAN', 'DELETE'][next(6)] ?? 'GET';
  const path = `/${next(5) === 0 ? 'ui' : 'v1'}/${String(at)}${next(8) === 0 ? '/early' : ''}`;
  const odd =
    next(6) === 0 ? 'Connection: Upgrade\r\nUpgrade: h2c\r\n' : next(6) === 0 ? 'Expect: 100-continue\r\n' : '';
  const body = ['LIST /v1/a HTTP/1.1\r\n\r\n', 'a\r\n', '0\r\n\r\n', 'x'.repeat(next(4) === 0 ? 300_000 : next(3000))]
    .slice(next(4))
    .join('');
  const head = `${method} ${path} HTTP/1.1\r\nHost: x\r\n${odd}`;
  if (method !== 'POST' && method !== 'PUT') return `${head}\r\n`;
  if (next(2) === 0) return `${head}Content-Length: ${String(body.length)}\r\n\r\n${body}`;
  const cut = next(body.length + 1);
  const chunk = (text: string): string => (text === '' ? '' : `${text.length.toString(16)};a=b\r\n${text}\r\n`);
  return `${head}Transfer-Encoding: chunked\r\n\r\n${chunk(body.slice(0, cut))}${chunk(body.slice(cut))}0\r\n${next(2) === 0 ? 'A: LIST /\r\n' : ''}\r\n`;
}

describe('messages on one connection', () => {
  it.each([1, 2, 3, 4, 5, 6])('mean the same pipelined and cut up as one by one (%d)', async (seed) => {
    const next = numbers(seed);
    const port = await open(echo(next));
    const messages = Array.from({ length: 40 }, (_, at) => randomMessage(next, at));
    const alone: string[] = [];
    for (const text of messages) {
      const talk = dial(port);
      talk.socket.write(text, 'latin1');
      await until(() => bodiesOf(talk.heard()).length !== 0);
      talk.socket.destroy();
      alone.push(...bodiesOf(talk.heard()));
    }
    const together = dial(port);
    const all = Buffer.from(messages.join('') + message('end', true), 'latin1');
    for (let at = 0; at < all.length;) {
      const size = next(4) === 0 ? 1 + next(10) : 1 + next(100_000);
      together.socket.write(all.subarray(at, at + size));
      at += size;
      if (next(3) === 0) await soon(0);
    }
    expect(bodiesOf(await together.ended).slice(0, -1)).toEqual(alone);
  });

  it('are begun one after the other, however many wait, and not at all once their client is gone', async () => {
    let begun = 0;
    let finish = (): void => undefined;
    const port = await open((_, response) => {
      begun += 1;
      finish = () => void response.end('<>');
    });
    const talk = dial(port);
    talk.socket.write(message('a').repeat(100_000));
    await until(() => begun !== 0);
    await soon(20);
    expect(begun).toBe(1);
    finish();
    await until(() => begun !== 1);
    expect(begun).toBe(2);
    talk.socket.resetAndDestroy();
    await soon(20);
    finish();
    await soon(20);
    expect(begun).toBe(2);
  });

  it('are begun a few in a turn, also where the last bytes of many were held back', async () => {
    let begun = 0;
    const port = await open((_, response) => {
      begun += 1;
      response.end(`<${String(begun)}>`);
    });
    const whole = message('a', true);
    const talks = Array.from({ length: 100 }, () => dial(port));
    for (const { socket } of talks) socket.write(whole.slice(0, -1));
    // All are accepted, and their first pieces read.
    for (let turns = 0; turns < 1000; turns++) await new Promise(setImmediate);
    expect(begun).toBe(0);
    for (const { socket } of talks) socket.write(whole.slice(-1));
    let most = 0;
    for (let before = 0; begun < talks.length; before = begun) {
      await new Promise(setImmediate);
      most = Math.max(most, begun - before);
    }
    expect(most).toBeLessThanOrEqual(4);
    for (const { ended } of talks) expect(bodiesOf(await ended)).toHaveLength(1);
  });

  it('leave no piece behind that was held back for a client that is gone', () => {
    const socket = new PassThrough();
    let go = (): void => undefined;
    const admission = {
      tryAdmit: jest.fn(() => false).mockReturnValueOnce(true),
      time: (_: boolean, work: () => void) => work(),
      enqueue: (_: boolean, __: string, next: () => void) => void (go = next),
    };
    const place = { household: 'a', wait: () => undefined, work: () => undefined };
    const backlog = { bytes: 0, resize: () => undefined, trust: () => undefined };
    const readThrottle = { charge: () => undefined, open: true };
    const means = { admission, readThrottle, place, backlog, refuse: () => undefined } as unknown as ConnectionGateDeps;
    new ConnectionGate(socket as unknown as Socket, means);
    const last = Buffer.from('key-share');
    socket.emit(
      'data',
      Buffer.from(`POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: ${String(last.length)}\r\n\r\n`),
    );
    socket.emit('data', last);
    expect(last.toString()).toBe('key-share');
    socket.destroy();
    go();
    expect(last.every((byte) => byte === 0)).toBe(true);
  });

  it('are not read on while one is served: the client is made to wait', async () => {
    const port = await open(() => undefined);
    const talk = dial(port);
    const piece = message('a').repeat(10_000);
    let written = 0;
    // Until the buffers of both ends are full.
    for (let quiet = 0; quiet < 10;) {
      if (talk.socket.writableLength > 0) {
        quiet += 1;
        await soon(5);
        continue;
      }
      quiet = 0;
      written += piece.length;
      talk.socket.write(piece);
      await soon(0);
      expect(written).toBeLessThan(100_000_000);
    }
    talk.socket.destroy();
  });

  it('after the last answer reach nobody', async () => {
    const seen: string[] = [];
    const port = await open((incoming, response) => {
      seen.push(incoming.url ?? '');
      response.end('<>');
    });
    const talk = dial(port);
    talk.socket.write(message('a', true) + message('b').repeat(50));
    expect(bodiesOf(await talk.ended)).toHaveLength(1);
    expect(seen).toEqual(['/v1/a']);
  });

  it('without a host, or with an expectation that nobody knows, are refused in the form of an API error', async () => {
    const port = await open((_, response) => response.end('<>'));
    for (const [text, status] of [
      ['GET /v1/a HTTP/1.1\r\n\r\n', 400],
      ['GET /v1/a HTTP/1.1\r\nHost: a\r\nExpect: more\r\n\r\n', 417],
      ['GET /v1/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked\r\n\r\n', 400],
      [`GET /v1/a HTTP/1.1\r\nHost: a\r\n${'A: b\r\n'.repeat(300)}\r\n`, 431],
    ] as const) {
      const talk = dial(port);
      talk.socket.write(text + message('b'));
      const heard = await talk.ended;
      expect(heard).toMatch(new RegExp(`^HTTP/1.1 ${String(status)} [^]*\\{"errors":\\["[^"]+"\\]\\}\\n$`));
    }
  });
});

describe('connections', () => {
  it('have one more turn out the one that rests longest, of the address that has the most, and none that is served', async () => {
    const finishes: (() => void)[] = [];
    const port = await open((incoming, response) => {
      if (incoming.url === '/v1/slow') finishes.push(() => response.end('<slow>'));
      else response.end('<quick>');
    }, new GatewayLimits(3));
    const slow = dial(port);
    slow.socket.write(message('slow', true));
    await until(() => finishes.length !== 0);
    const resting = [dial(port), dial(port)];
    await soon(20);
    const newcomer = dial(port);
    newcomer.socket.write(message('quick', true));
    expect(bodiesOf(await newcomer.ended)).toEqual(['<quick>']);
    expect(resting.map(({ socket }) => socket.destroyed)).toEqual([true, false]);
    finishes[0]?.();
    expect(bodiesOf(await slow.ended)).toEqual(['<slow>']);
    for (const { socket } of resting) socket.destroy();
  });

  it('count what they have begun to send: large heads, and requests that wait', async () => {
    const limits = new GatewayLimits();
    const port = await open(() => undefined, limits);
    const heads = Array.from({ length: 10 }, () => dial(port));
    for (const { socket } of heads) socket.write(`GET /v1/a HTTP/1.1\r\nA: ${'a'.repeat(60_000)}`);
    await until(() => limits.bodies.bytes >= 10 * 120_000);
    for (const { socket } of heads) socket.destroy();
    await until(() => limits.bodies.bytes === 0);
    const waiting = dial(port);
    waiting.socket.write(message('a').repeat(5000));
    await until(() => limits.bodies.bytes >= 100_000);
    waiting.socket.destroy();
  });

  it('count the head of a request until it is answered, and its trailers', async () => {
    const limits = new GatewayLimits();
    const answers: (() => void)[] = [];
    const port = await open((_, response) => void answers.push(() => response.end('<>')), limits);
    const fields = `A: ${'a'.repeat(60_000)}\r\n`;
    const head = `POST /v1/a HTTP/1.1\r\nHost: a\r\n`;
    for (const text of [
      `${head}${fields}Content-Length: 9\r\n\r\n{`,
      `${head}${fields}\r\n`,
      `${head}Transfer-Encoding: chunked\r\n\r\n0\r\n${fields}`,
    ]) {
      const talk = dial(port);
      talk.socket.write(text);
      await until(() => answers.length !== 0);
      await soon(20);
      expect(limits.bodies.bytes).toBeGreaterThan(240_000);
      answers.pop()?.();
      if (text.endsWith('\r\n\r\n')) await until(() => limits.bodies.bytes === 0);
      talk.socket.destroy();
      await until(() => limits.bodies.bytes === 0);
    }
  });
});

describe('strangers with large bodies', () => {
  /** Sends one body without end, as fast as it is taken. @returns how many bytes were taken so far */
  function flood(port: number): () => number {
    const { socket } = dial(port);
    socket.write('POST /v1/drained HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000000000\r\n\r\n');
    const piece = Buffer.alloc(1 << 16);
    const more = (): void => {
      if (!socket.destroyed) socket.write(piece, () => setImmediate(more));
    };
    more();
    floods.push(socket);
    return () => socket.bytesWritten - socket.writableLength;
  }
  const floods: Socket[] = [];
  afterEach(() => {
    for (const socket of floods.splice(0)) socket.destroy();
  });

  it('are made to wait while others ask, and small requests are served meanwhile', async () => {
    const limits = new GatewayLimits();
    const port = await open((incoming, response) => {
      incoming.resume();
      if (incoming.url !== '/v1/drained') response.end('<>');
    }, limits);
    const asking = setInterval(() => limits.admission.tryAdmit(true), 5);
    await soon(10);
    const sent = Array.from({ length: 8 }, () => flood(port));
    const sum = (): number => sent.reduce((bytes, each) => bytes + each(), 0);
    // What the buffers of the system take is not read yet.
    await soon(300);
    const [before, measuredAtMs] = [sum(), performance.now()];
    for (let asked = 0; asked < 10; asked++) {
      const talk = dial(port);
      talk.socket.write(message('a', true));
      expect(bodiesOf(await talk.ended)).toEqual(['<>']);
      await soon(50);
    }
    clearInterval(asking);
    const bytesPerMs = (sum() - before) / (performance.now() - measuredAtMs);
    expect(bytesPerMs).toBeLessThan(32_000);
  });

  it('are heard without delay as soon as they are trusted', async () => {
    const limits = new GatewayLimits();
    const waits = jest.spyOn(limits.readThrottle, 'wait');
    const port = await open((incoming, response, ...[client]: Client[]) => {
      incoming.once('data', () => {
        client?.trust();
        waits.mockClear();
      });
      incoming.resume().on('end', () => response.end('<>'));
    }, limits);
    const asking = setInterval(() => limits.admission.tryAdmit(true), 5);
    await soon(10);
    const talk = dial(port);
    talk.socket.write('POST /v1/a HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 10000000\r\n\r\n');
    talk.socket.write(Buffer.alloc(10_000_000));
    expect(bodiesOf(await talk.ended)).toEqual(['<>']);
    clearInterval(asking);
    expect(waits).not.toHaveBeenCalled();
  });

  it('are heard at once when they are trusted while they wait', () => {
    const socket = Object.assign(new PassThrough(), { bytesRead: 100_000 });
    const readThrottle = { charge: () => undefined, open: false, wait: () => undefined };
    const place = { household: 'a', trust: () => undefined };
    const admission = {
      tryAdmit: () => true,
      clientAuthenticated: () => undefined,
      time: (_: boolean, work: () => void) => work(),
    };
    const backlog = { bytes: 0, resize: () => undefined, trust: () => undefined };
    const means = { admission, readThrottle, place, backlog } as unknown as ConnectionGateDeps;
    const gate = new ConnectionGate(socket as unknown as Socket, means);
    socket.emit('data', Buffer.from('POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 200000\r\n\r\n'));
    expect(socket.isPaused()).toBe(true);
    gate.trust();
    expect(socket.isPaused()).toBe(false);
  });

  it('are not even read on new connections before the last are paid for', async () => {
    const limits = new GatewayLimits();
    const port = await open((_, response) => response.end('<>'), limits);
    limits.admission.tryAdmit(true);
    limits.readThrottle.charge(1e9);
    const beganMs = performance.now();
    const talk = dial(port);
    talk.socket.write(message('a', true));
    expect(bodiesOf(await talk.ended)).toEqual(['<>']);
    expect(performance.now() - beganMs).toBeGreaterThan(30);
  });
});
