import { execFileSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import type { Worker } from 'node:worker_threads';
import { silentLog, systemClock } from '@coffer/kernel';
import { ChangeTable } from '@coffer/core-pipeline/change-table';
import { listen } from '../listen.ts';
import type { Instructions, TlsSettings } from './messages.ts';
import type { Relief } from './moves.ts';
import { ReaderThreads, startReader } from './reader-threads.ts';
import type { ReaderSettings, ReaderThreadsDeps, SharedListener } from './reader-threads.ts';
import { RelayedSocket } from './relayed-socket.ts';

const until = async (holds: () => boolean | Promise<boolean>): Promise<void> => {
  while (!(await holds())) await new Promise((next) => setTimeout(next, 5));
};

/** Threads that were started and have not ended, and those of them that have said a word. */
const workers = new Set<Worker>();
const ready = new WeakSet<Worker>();
const start: typeof startReader = (task) => {
  const worker = startReader(task);
  workers.add(worker);
  return worker.once('message', () => ready.add(worker)).once('exit', () => workers.delete(worker));
};
const untilReady = (count: number): Promise<void> =>
  until(() => [...workers].filter((worker) => ready.has(worker)).length === count);

/** Says what it hears, as text. */
class Echo implements SharedListener {
  /** It gives no licence. */
  declare readonly writes: SharedListener['writes'];
  secure: TlsSettings | undefined;
  relief: Relief | undefined;
  readonly sockets: Socket[] = [];
  /** Connections that are not among `sockets`. */
  others = 0;
  busy = false;
  /** How often somebody asked whether it is busy. */
  looks = 0;
  readonly door = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (own) => {
    const socket = this.relief?.take(own) ?? own;
    this.sockets.push(socket);
    socket.on('data', (piece: Buffer) => socket.write(`<${piece.toString()}>`, 'latin1')).on('end', () => socket.end());
    socket.resume();
  }).unref();

  get connectionCount(): number {
    return this.others + this.sockets.filter(({ destroyed }) => !destroyed).length;
  }

  get relayed(): readonly boolean[] {
    return this.sockets.map((socket) => socket instanceof RelayedSocket);
  }

  /** Resolves when the connection is accepted. */
  async client(): Promise<Socket> {
    const { port } = this.door.address() as AddressInfo;
    const client = connect({ port, host: '127.0.0.1' }).on('error', () => undefined);
    clients.push(client);
    await once(this.door, 'connection');
    return client.resume();
  }

  relieveBy(relief: Relief): void {
    this.relief = relief;
  }

  giveAgain(): undefined {
    return undefined;
  }

  mayGiveFree(): boolean {
    return false;
  }

  gaveFree(): void {
    throw new Error('nothing is taught');
  }

  countFree(): void {
    throw new Error('nothing is taught');
  }

  isBusy(): boolean {
    this.looks++;
    return this.busy;
  }
}

const say = async (client: Socket, text: string): Promise<string> => {
  client.write(text);
  return String(await once(client, 'data'));
};
const gone = (client: Socket): Promise<void> => until(() => client.closed);

const { memory } = Object.assign(new ChangeTable(), { isAlone: true });
const clients: Socket[] = [];
const opened: ReaderThreads[] = [];
let aheadMs = 0;
/** What is done every minute. */
let look = (): void => undefined;
const clock: typeof systemClock = {
  ...systemClock,
  monotonicMs: () => systemClock.monotonicMs() + aheadMs,
  every: (_, work) => {
    look = work;
    return () => (look = () => undefined);
  },
};

afterEach(async () => {
  for (const client of clients.splice(0)) client.destroy();
  await Promise.all(opened.splice(0).map((threads) => threads.end()));
});

async function open(count: number, options: Partial<ReaderThreadsDeps & ReaderSettings> = {}) {
  const { isStanding = true, countForReads = count, ...deps } = options;
  const echo = new Echo();
  await listen(echo.door, { host: '127.0.0.1', port: 0 });
  const threads = new ReaderThreads({ count, countForReads, isStanding }, { clock, log: silentLog, start, ...deps });
  threads.relieve([echo]);
  opened.push(threads);
  return { echo, threads };
}

/** A thread that does nothing but to say that it is ready. */
function deafThread(told: unknown[] = []): { readonly worker: EventEmitter; readonly start: typeof startReader } {
  const worker = Object.assign(new EventEmitter(), {
    postMessage: ({ messages }: Instructions) => told.push(...messages),
    unref: () => undefined,
    terminate: () => worker.emit('exit'),
  });
  const begin = (): Worker => {
    queueMicrotask(() => worker.emit('message', [['ready']]));
    return worker as unknown as Worker;
  };
  return { worker, start: begin };
}

describe('reader threads', () => {
  it('are there while the node is unsealed, and bring what connections say', async () => {
    const { echo, threads } = await open(2);
    expect(await say(await echo.client(), 'sealed')).toBe('<sealed>');
    expect(workers.size).toBe(0);
    threads.follow(memory);
    await untilReady(2);
    expect(await say(await echo.client(), 'one')).toBe('<one>');
    expect(echo.sockets.at(-1)?.remoteAddress).toBe('127.0.0.1');
    threads.follow(undefined);
    expect(await say(await echo.client(), 'again')).toBe('<again>');
    await until(() => workers.size === 0);
    expect(echo.relayed).toEqual([false, true, false]);
  });

  it('share connections evenly with the main one', async () => {
    const { echo, threads } = await open(2);
    threads.follow(memory);
    await untilReady(2);
    for (let count = 0; count < 6; count++) await echo.client();
    expect(echo.relayed).toEqual([true, true, false, true, true, false]);
    const wanted = [0, 1, 2].map((others) => Object.assign(echo, { others }).relief?.isWanted('reads'));
    expect(wanted).toEqual([false, false, true]);
  });

  it('take all connections of a node that is not alone', async () => {
    const { echo, threads } = await open(1);
    threads.follow(new ChangeTable().memory);
    await untilReady(1);
    for (let count = 0; count < 3; count++) await echo.client();
    expect(echo.relayed).toEqual([true, true, true]);
  });

  it('leave no connection to a child process', async () => {
    const { echo, threads } = await open(1);
    threads.follow(memory);
    await untilReady(1);
    const inherited = (): string => execFileSync('ls', ['/dev/fd'], { encoding: 'utf8' });
    const before = inherited();
    await say(await echo.client(), 'a');
    expect([echo.relayed, inherited()]).toEqual([[true], before]);
  });

  it('are replaced when one fails, and its connections are closed on both sides', async () => {
    const { echo, threads } = await open(1);
    threads.follow(memory);
    await untilReady(1);
    const client = await echo.client();
    await say(client, 'a');
    const [worker] = workers;
    await worker?.terminate();
    await Promise.all([gone(client), until(() => echo.connectionCount === 0)]);
    await untilReady(1);
    expect(await say(await echo.client(), 'b')).toBe('<b>');
    expect(echo.relayed).toEqual([true, true]);
  });

  it('leave no connection open that one had not taken when it failed', async () => {
    const { worker, start } = deafThread();
    const { echo, threads } = await open(1, { start });
    threads.follow(memory);
    await until(() => worker.listenerCount('exit') > 0);
    const client = await echo.client();
    expect(echo.relayed).toEqual([true]);
    worker.emit('exit');
    await gone(client);
  });

  it('get no more connections while one does not close those that are over', async () => {
    const { worker, start } = deafThread();
    const { echo, threads } = await open(1, { start });
    threads.follow(memory);
    await until(() => worker.listenerCount('exit') > 0);
    for (let count = 0; count < 40; count++) {
      await echo.client();
      await once(echo.sockets[count]?.destroy() as Socket, 'close');
    }
    expect(echo.relayed.filter(Boolean)).toHaveLength(32);
  });

  it('get new certificates of the listener that has them, and of no other', async () => {
    const listeners = [1, 2, 3].map((ms) => Object.assign(new Echo(), { secure: { tls: {}, handshakeTimeoutMs: ms } }));
    const told: unknown[] = [];
    const { worker, start } = deafThread(told);
    const threads = new ReaderThreads(
      { count: 1, countForReads: 1, isStanding: true },
      { clock, log: silentLog, start },
    );
    threads.relieve(listeners.slice(0, 2));
    threads.follow(memory);
    await until(() => worker.listenerCount('exit') > 0);
    for (const listener of listeners.slice(1)) threads.renewTls(listener);
    await new Promise(setImmediate);
    expect(told).toEqual([['renew', 1, listeners[1]?.secure]]);
  });

  it('end only when what is worked on is answered', async () => {
    const { echo, threads } = await open(1);
    threads.follow(memory);
    await untilReady(1);
    const client = await echo.client();
    await say(client, 'a');
    echo.busy = true;
    const ended = threads.end();
    aheadMs += 1000;
    await until(() => echo.looks > 1);
    expect(workers.size).toBe(1);
    echo.sockets.at(-1)?.write('late', 'latin1');
    expect(String(await once(client, 'data'))).toBe('late');
    echo.busy = false;
    await Promise.all([ended, gone(client)]);
  });
});

describe('reader threads and the state', () => {
  it('go on with their connections when another state is served, and forget their answers', async () => {
    const told: unknown[] = [];
    const { worker, start } = deafThread(told);
    const { echo, threads } = await open(1, { start });
    threads.follow(memory);
    await until(() => worker.listenerCount('exit') > 0);
    await echo.client();
    threads.follow(memory);
    await new Promise(setImmediate);
    expect(told.at(-1)).toEqual(['forget']);
    expect(echo.sockets).toMatchObject([{ isLeaving: false }]);
  });

  it('end soon after sealing, also with an answer that never ends', async () => {
    const { echo, threads } = await open(1);
    threads.follow(memory);
    await untilReady(1);
    const client = await echo.client();
    echo.busy = true;
    threads.follow(undefined);
    aheadMs += 5000;
    await Promise.all([until(() => workers.size === 0), gone(client)]);
  });
});

describe('reader threads that are not always there', () => {
  const aWhile = (): Promise<void> => new Promise((next) => setTimeout(next, 50));

  it('begin when a busy main thread wants them, and not while the node is sealed', async () => {
    let isBusy = true;
    const { echo, threads } = await open(2, { isStanding: false, isBusy: () => isBusy });
    echo.others = 10;
    echo.relief?.isWanted('reads');
    threads.follow(memory);
    isBusy = false;
    echo.relief?.isWanted('reads');
    await aWhile();
    expect(workers.size).toBe(0);
    isBusy = true;
    expect(echo.relief?.isWanted('reads')).toBe(false);
    await untilReady(2);
    expect(echo.relief?.isWanted('reads')).toBe(true);
    await threads.end();
    threads.follow(memory);
    await aWhile();
    expect(workers.size).toBe(0);
  });

  it('are more for writes than for reads, where these keep the main thread busy, too', async () => {
    let isBusy = true;
    const { echo, threads } = await open(2, { isStanding: false, countForReads: 1, isBusy: () => isBusy });
    threads.follow(memory);
    echo.relief?.isWanted('reads');
    await untilReady(1);
    echo.relief?.isWanted('reads');
    isBusy = false;
    expect(echo.relief?.isWanted('writes')).toBe(false);
    await aWhile();
    expect(workers.size).toBe(1);
    isBusy = true;
    // Not before the second thread can take its half.
    expect(echo.relief?.isWanted('writes')).toBe(false);
    await untilReady(2);
    expect(echo.relief?.isWanted('writes')).toBe(true);
    echo.relief?.isWanted('reads');
    await [...workers][0]?.terminate();
    await untilReady(2);
  });

  it('take no writer while one of them is still starting', async () => {
    const starting = deafThread();
    const starts = [deafThread().start, () => starting.worker as Worker];
    const { echo, threads } = await open(2, { start: (task) => (starts.shift() ?? start)(task) });
    threads.follow(memory);
    await until(() => starting.worker.listenerCount('exit') > 0);
    expect(echo.relief?.isWanted('writes')).toBe(false);
    starting.worker.emit('message', [['ready']]);
    expect(echo.relief?.isWanted('writes')).toBe(true);
  });

  it('end when they have had no connection and no call for a while, and begin again', async () => {
    const { echo, threads } = await open(1, { isStanding: false, isBusy: () => true });
    threads.follow(memory);
    echo.relief?.isWanted('reads');
    await untilReady(1);
    const client = await echo.client();
    for (let count = 0; count < 3; count++) look();
    expect(await say(client, 'a')).toBe('<a>');
    client.end();
    await until(() => echo.connectionCount === 0);
    echo.relief?.isWanted('reads');
    look();
    await aWhile();
    expect(workers.size).toBe(1);
    look();
    await until(() => workers.size === 0);
    echo.relief?.isWanted('reads');
    await untilReady(1);
  });
});
