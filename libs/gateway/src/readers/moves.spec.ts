import { EventEmitter, once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { jest } from '@jest/globals';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Namespaces } from '@coffer/core-api';
import type { GivenAgain, KeptAnswer, Licence, Pipeline } from '@coffer/core-pipeline';
import { certify } from '@coffer/testing/certificates';
import { Holding } from '../body-budget.ts';
import { FrontLimits } from '../front-limits.ts';
import { Listener } from '../listener.ts';
import type { ListenerOptions } from '../listener-options.ts';
import { LoopTurns } from '../loop-turns.ts';
import { BASE, opened } from '../open-listener.fixture.ts';
import { RequestHandler } from '../request-handler.ts';
import type { Turnstile } from '../turnstile.ts';
import { readerBeside } from './beside.fixture.ts';
import { Moves } from './moves.ts';
import type { Relief } from './moves.ts';

const get = (path: string): string => `GET /v1/${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
const KNOWN = get('known');
const turn = (): Promise<void> => new Promise(setImmediate);

/** A listener that knows one answer, and answers all else with the path and the client's address. */
async function open(options: Partial<ListenerOptions> = {}, limits?: FrontLimits) {
  const node: { recorded?: Promise<void> } = {};
  const kept = { run: {}, rest: '}\n' } as KeptAnswer;
  const body = `{"request_id":"${systemRandom.uuid()}"}\n`;
  const given = { status: 200, headers: {}, body, givesToken: true, kept, isFreeOnceRecorded: true } as GivenAgain;
  const pipeline = {
    handle: ({ path, connection }: Parameters<Pipeline['handle']>[0]) =>
      path === 'known' ? given : { status: 200, headers: {}, body: `{${path} ${connection.remoteAddress}}\n` },
    answerAgain: () => undefined,
    findFree: ({ text }: { text: string }) => (text === KNOWN ? kept : undefined),
    hasNewest: () => true,
    answeredFreely: () => undefined,
    saltedIdAtOnce: () => undefined,
    record: () => node.recorded,
  } as unknown as Pipeline;
  const namespaces: Namespaces = { resolve: (_, path) => ({ namespace: { id: 'root', path: '' }, path }) };
  const handler = new RequestHandler(
    { pipeline, namespaces, clock: systemClock, random: systemRandom, log: silentLog },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 },
  );
  const listener = new Listener(handler, () => undefined, { ...BASE, leanFront: true, ...options }, limits);
  await listener.open();
  opened.push(listener);
  const { link } = await readerBeside(listener, listener.secure);
  const threads = { areWanted: true, calls: 0 };
  listener.relieveBy({
    isStanding: false,
    drafts: true,
    isWanted: () => ++threads.calls > 0 && threads.areWanted,
    take: (socket) => (threads.areWanted ? link.take(socket, 0) : undefined),
  });
  return { node, listener, link, threads, place: { port: listener.port, host: '127.0.0.1', noDelay: true } };
}

/** @returns resolves with the next answers, or with all that came before the connection closed */
function asker(socket: Socket): (text: string, answers?: number) => Promise<string> {
  let heard = '';
  socket.on('data', (piece: Buffer) => (heard += piece.toString('latin1')));
  return async (text, answers = 1) => {
    heard = '';
    socket.write(text);
    while (heard.split('}\n').length <= answers && !socket.closed) await turn();
    return heard;
  };
}

async function repeat(times: number, work: () => Promise<unknown>): Promise<void> {
  for (let count = 0; count < times; count++) await work();
}

describe('a plain connection', () => {
  it('goes to a thread when it repeats itself, and its client notices nothing', async () => {
    const { listener, link, place } = await open();
    const socket = connect(place);
    const ask = asker(socket);
    await repeat(33, () => ask(KNOWN));
    expect(link.count).toBe(0);
    expect(await ask(get('a') + get('b'), 2)).toMatch(/keep-alive[^]*\{a 127.0.0.1\}[^]*keep-alive[^]*\{b 127.0.0.1\}/);
    expect([link.count, listener.connectionCount]).toEqual([1, 1]);
    expect(await ask(KNOWN)).toContain('request_id');
    socket.end();
    await once(socket, 'close');
    while (listener.connectionCount > 0) await turn();
  });

  it('stays while no thread wants it, or while much of it comes the whole way', async () => {
    const { link, threads, place } = await open();
    const ask = asker(connect(place));
    await repeat(50, () => ask(KNOWN + KNOWN + KNOWN, 3).then(() => ask(get('a'))));
    threads.areWanted = false;
    await repeat(100, () => ask(KNOWN));
    expect(link.count).toBe(0);
  });

  it('stays while audit devices record its answers', async () => {
    const { node, link, place } = await open();
    node.recorded = Promise.resolve();
    const ask = asker(connect(place));
    await repeat(100, () => ask(KNOWN));
    expect(link.count).toBe(0);
  });

  it('keeps the address that a proxy has told, and no second header counts', async () => {
    const { link, place } = await open({ proxyProtocol: { behavior: 'use_always', authorizedAddrs: [] } });
    const header = (address: string): string => `PROXY TCP4 ${address} 127.0.0.1 1000 8200\r\n`;
    const moved = async (): Promise<ReturnType<typeof asker>> => {
      const ask = asker(connect(place));
      await ask(header('10.0.0.9') + KNOWN);
      await repeat(32, () => ask(KNOWN));
      return ask;
    };
    expect(await (await moved())(get('a'))).toContain('{a 10.0.0.9}');
    expect(await (await moved())(header('10.0.0.1') + get('a'))).toMatch(/^HTTP\/1.1 400/);
    expect(link.count).toBeGreaterThan(0);
  });

  it('loses no byte and keeps its order, wherever pieces end when it may move', async () => {
    const { link, place } = await open();
    const take = jest.spyOn(link, 'take');
    const text = KNOWN + get('a') + KNOWN + get('b');
    for (let cut = 1; cut < text.length; cut++) {
      const socket = connect(place);
      const ask = asker(socket);
      await repeat(32, () => ask(KNOWN));
      const heard = ask(text.slice(0, cut), 4);
      await repeat(3, turn);
      socket.write(text.slice(cut));
      expect((await heard).match(/\{[a"b]/g)).toEqual(['{"', '{a', '{"', '{b']);
      socket.destroy();
    }
    expect(take.mock.calls.length).toBeGreaterThan(text.length / 2);
  });

  it('takes no other connection’s place on a full node', async () => {
    const { listener, link, place } = await open({}, new FrontLimits(2));
    const [resting, moving] = [asker(connect(place)), asker(connect(place))];
    await resting(KNOWN);
    await repeat(40, () => moving(KNOWN));
    expect([link.count, listener.connectionCount]).toEqual([1, 2]);
  });
});

it.each([
  ['nothing', {}, {}, 1],
  ['a request', { isClear: false }, {}, 0],
  ['bytes that came', {}, { readableLength: 1 }, 0],
  ['an answer that is not taken', {}, { writableLength: 1 }, 0],
  ['its end', {}, { writableEnded: true }, 0],
])('a connection in which %s waits (%j %j) is moved %i times', (_, ofTurnstile, ofSocket, times) => {
  const socket = Object.assign(new EventEmitter(), { readableLength: 0, writableLength: 0, ...ofSocket }) as Socket;
  const moves = new Moves({ isSecure: false, isAudited: () => false, enter: () => undefined });
  const take = jest.fn(() => undefined);
  moves.relief = { isStanding: false, drafts: true, isWanted: () => true, take };
  const watch = moves.watch(socket);
  for (let count = 0; count < 32; count++) watch.repeated({ socket, isClear: true, ...ofTurnstile } as Turnstile);
  socket.emit('data', Buffer.from(KNOWN));
  expect(take).toHaveBeenCalledTimes(times);
});

describe('a connection that writes', () => {
  function watched(isSecure: boolean) {
    const socket = Object.assign(new EventEmitter(), { readableLength: 0, writableLength: 0 }) as Socket;
    const moves = new Moves({ isSecure, isAudited: () => false, enter: () => undefined });
    const take = jest.fn<Relief['take']>(() => undefined);
    moves.relief = { isStanding: false, drafts: true, isWanted: (habit) => habit === 'writes', take };
    const watch = moves.watch(socket);
    /** @param kinds `w`: a write that has a licence; `n`: one that has none; `o`: another request */
    const ask = (kinds: string): void => {
      for (const kind of kinds) {
        socket.emit('data', Buffer.from('P'));
        watch.whole();
        if (kind !== 'o')
          watch.wrote({ socket, isClear: true } as Turnstile, () => (kind === 'w' ? ({} as Licence) : undefined));
      }
    };
    return { socket, moves, take, watch, ask };
  }

  it.each([
    ['wwww', 0],
    ['wwwww', 1],
    ['ooooowwwww', 1],
    ['wo'.repeat(20), 0],
    ['n'.repeat(20), 0],
  ])('is moved behind %s %i times', (kinds, times) => {
    const { socket, take, ask } = watched(false);
    ask(kinds);
    expect(take.mock.calls).toEqual(Array.from({ length: times }, () => [socket, 'writes']));
  });

  it('is sent away with TLS, and the next one is no share of the main thread', () => {
    const { socket, moves, take, watch, ask } = watched(true);
    ask('w'.repeat(1023));
    expect(watch.isLeaving).toBe(false);
    ask('w');
    expect(watch.isLeaving).toBe(true);
    for (let count = 0; count < 2; count++) moves.deal(socket);
    expect(take.mock.calls.map(([, habit]) => habit)).toEqual(['writes', undefined]);
  });
});

describe('a connection that has moved', () => {
  /** Its first request in the thread shows no token. */
  async function moved(limits: FrontLimits) {
    const { place } = await open({}, limits);
    const socket = connect(place);
    const ask = asker(socket);
    await repeat(33, () => ask(KNOWN));
    await ask(get('a'));
    return { place, socket, ask };
  }

  it('keeps its place before strangers', async () => {
    const { place, ask } = await moved(new FrontLimits(4));
    await repeat(8, () => asker(connect(place))(get('b')));
    expect(await ask(get('a'))).toContain('{a ');
  });

  it('tells its thread when it asks, so that strangers stand back there', async () => {
    const limits = new FrontLimits();
    const { ask } = await moved(limits);
    const asked = jest.spyOn(LoopTurns.prototype, 'trustedAsked');
    await ask(get('a'));
    expect(asked.mock.contexts.filter((turns) => turns !== limits.turns)).toHaveLength(1);
    asked.mockRestore();
  });

  it('is counted with the bytes that wait in the thread', async () => {
    const limits = new FrontLimits();
    const change = jest.spyOn(Holding.prototype, 'change');
    const { ask } = await moved(limits);
    await ask(get('a') + get('b'), 2);
    expect(Math.max(...change.mock.calls.flat())).toBeGreaterThanOrEqual(256 * 1024);
    change.mockRestore();
  });
});

describe('a connection with TLS', () => {
  const secure = async (): Promise<Partial<ListenerOptions>> => {
    const { certPem: cert, keyPem: key } = await certify('CN=localhost');
    return { tls: { cert, key } };
  };

  it('is sent away when it has repeated itself for long, and the next one goes to a thread', async () => {
    const { link, threads, place } = await open(await secure());
    threads.areWanted = false;
    const ask = asker(connectSecurely({ ...place, rejectUnauthorized: false }));
    await ask(KNOWN);
    threads.areWanted = true;
    await repeat(32, () => ask(KNOWN));
    // Threads may begin by that, for new connections.
    expect(threads.calls).toBe(1);
    await repeat(991, () => ask(KNOWN));
    expect(await ask(KNOWN)).toContain('Connection: keep-alive');
    expect(await ask(KNOWN)).toMatch(/^HTTP\/1.1 200[^]*Connection: close/);
    expect(await asker(connectSecurely({ ...place, rejectUnauthorized: false }))(get('a'))).toContain('{a ');
    expect(link.count).toBe(1);
  });

  it('stays where a proxy speaks before the handshake', async () => {
    const proxyProtocol = { behavior: 'use_always', authorizedAddrs: [] } as const;
    const { link, place } = await open({ ...(await secure()), proxyProtocol });
    const socket = connect(place);
    socket.write('PROXY TCP4 10.0.0.9 127.0.0.1 1000 8200\r\n');
    expect(await asker(connectSecurely({ socket, rejectUnauthorized: false }))(get('a'))).toContain('{a 10.0.0.9}');
    expect(link.count).toBe(0);
  });
});
