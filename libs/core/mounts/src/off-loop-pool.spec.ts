import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { OffLoopWork } from '@coffer/sdk';
import { OffLoopPool } from './off-loop-pool.ts';

let folder: string;
let module: URL;
/** A function that is on the threads alone. */
const work = <T>(name: string): OffLoopWork<readonly unknown[], T> => ({
  module,
  name,
  effort: () => 'short',
  run: () => {
    throw new Error('not here');
  },
});
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coffer-pool-'));
  const path = join(folder, 'work.mjs');
  await writeFile(
    path,
    `import { threadId } from 'node:worker_threads';
     export const add = (a, b) => a + b;
     export const where = () => threadId;
     export const fail = () => { throw new RangeError('too far'); };
     export const wait = (ms) => new Promise((done) => setTimeout(done, ms));
     export const hang = () => new Promise(() => {});
     export const exit = () => process.exit(3);
     export const die = () => { setImmediate(() => { throw new Error('the thread died'); }); return new Promise(() => {}); };`,
  );
  module = pathToFileURL(path);
});
afterAll(() => rm(folder, { recursive: true }));

describe('OffLoopPool', () => {
  it('runs functions on threads of its own, and brings their errors', async () => {
    const pool = new OffLoopPool({ threadsMax: 2 });
    expect(await Promise.all([1, 2, 3, 4, 5].map((n) => pool.run(work<number>('add'), [n, 1])))).toEqual([
      2, 3, 4, 5, 6,
    ]);
    expect(await pool.run(work<number>('where'), [])).toBeGreaterThan(0);
    await expect(pool.run(work('fail'), [])).rejects.toThrow('too far');
    await expect(pool.run(work('missing'), [])).rejects.toThrow('exports no function missing');
    await pool.close();
  });

  it('goes on with another thread after one died', async () => {
    const pool = new OffLoopPool({ threadsMax: 1 });
    const [died, after] = await Promise.allSettled([pool.run(work('die'), []), pool.run(work<number>('add'), [1, 1])]);
    expect(died).toMatchObject({ status: 'rejected', reason: { message: 'the thread died' } });
    await expect(pool.run(work('exit'), [])).rejects.toThrow('the worker thread exited');
    expect(after).toEqual({ status: 'fulfilled', value: 2 });
    await pool.close();
  });

  it('lets clients take turns, and begins nothing that one has given up', async () => {
    const pool = new OffLoopPool({ threadsMax: 1, niceness: [10] });
    const begun: string[] = [];
    const client = (remoteAddress: string, signal = new AbortController().signal) => ({
      connection: { remoteAddress, remotePort: 1 },
      signal,
    });
    const ask = (name: string, from: ReturnType<typeof client>) =>
      pool.run(work('add'), [1, 1], from).then(() => begun.push(name));
    const first = pool.run(work('wait'), [20]);
    const gone = new AbortController();
    const asked = ['a1', 'a2', 'a3'].map((name) => ask(name, client('10.0.0.1')));
    const given = expect(ask('gone', client('10.0.0.1', gone.signal))).rejects.toMatchObject({ status: 504 });
    asked.push(ask('b1', client('10.0.0.2')));
    gone.abort();
    await Promise.all([first, given, ...asked]);
    expect(begun).toEqual(['a1', 'b1', 'a2', 'a3']);
    await expect(ask('late', client('10.0.0.1', gone.signal))).rejects.toMatchObject({ status: 504 });
    await pool.close();
  });

  it('asks a client to come again where too much waits, and that one which has the most', async () => {
    const pool = new OffLoopPool({ threadsMax: 1, waiting: { lengthMax: 2 } });
    const client = (remoteAddress: string) => ({
      connection: { remoteAddress, remotePort: 1 },
      signal: new AbortController().signal,
    });
    const add = (remoteAddress: string) => pool.run(work<number>('add'), [1, 1], client(remoteAddress));
    const outcomes = await Promise.allSettled([
      pool.run(work('wait'), [20]),
      add('2001:db8::1'),
      add('2001:db8::2'),
      add('10.0.0.1'),
    ]);
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected', 'fulfilled']);
    expect(outcomes[2]).toMatchObject({ reason: { status: 503, retryAfterSeconds: 1 } });
    await pool.close();
  });

  it('refuses work once closed, and what waited', async () => {
    const pool = new OffLoopPool({ threadsMax: 1 });
    const running = pool.run(work('hang'), []);
    const ended = expect(running).rejects.toThrow('the worker thread exited');
    const waiting = pool.run(work('add'), [1, 1]);
    const refused = expect(waiting).rejects.toThrow('the worker pool is closed');
    await pool.close();
    await refused;
    await expect(pool.run(work('add'), [1, 1])).rejects.toThrow('the worker pool is closed');
    await ended;
  });
});
