import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { OffLoop } from '@coffer/core-api';
import type { Effort, OffLoopWork } from '@coffer/sdk';
import { OffLoopPools } from './off-loop-pools.ts';

let folder: string;
let pools: OffLoopPools;
const hanging: Promise<unknown>[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coffer-pools-'));
  const functions = `import { readlinkSync } from 'node:fs'; import { getPriority } from 'node:os';
    export const hang = () => new Promise(() => {});
    export const add = (a, b) => a + b;
    export const niceness = () => getPriority(Number(readlinkSync('/proc/thread-self').split('/').at(-1)));`;
  await writeFile(join(folder, 'work.mjs'), functions);
  pools = new OffLoopPools();
});

afterEach(async () => {
  await pools.close();
  await Promise.all(hanging.splice(0));
  await rm(folder, { recursive: true });
});

const work = (name: string, effort: Effort = 'short'): OffLoopWork<readonly number[], number> => ({
  module: pathToFileURL(join(folder, 'work.mjs')),
  name,
  effort: () => effort,
  run: () => 0,
});

/** Has work done that never ends, more than there are threads. */
function hang(pool: OffLoop, effort: Effort, client?: Parameters<OffLoop['run']>[2]): void {
  for (let count = 0; count < 8; count++)
    hanging.push(pool.run(work('hang', effort), [], client).catch(() => undefined));
}

it.each(['requests', 'mounts'] as const)('has threads for short work of %s, however much takes long', async (whose) => {
  hang(pools[whose], 'long');
  expect(await pools[whose].run(work('add'), [1, 2])).toBe(3);
});

it('goes on with long work of mounts while a file is read from a disk that hangs', async () => {
  hang(pools.fileReads, 'long');
  expect(await pools.mounts.run(work('add', 'long'), [1, 2])).toBe(3);
});

it('has threads for clients with a good token, however many strangers of their address log in', async () => {
  const stranger = { connection: { remoteAddress: '10.0.0.1', remotePort: 1 }, signal: new AbortController().signal };
  hang(pools.requests, 'short', stranger);
  expect(await pools.requests.run(work('add'), [1, 2], { ...stranger, hasToken: true })).toBe(3);
});

it.each(['fileReads', 'mounts', 'requests'] as const)(
  'runs long work of %s behind the event loop, but not far behind other programs (needs Linux: priorities of threads)',
  async (whose) => {
    const niceness = await pools[whose].run(work('niceness', 'long'), []);
    // The only thread of a single processor shares it with the event loop.
    const nicenessMax = whose === 'requests' && availableParallelism() === 1 ? 10 : 5;
    expect(niceness).toBeGreaterThan(0);
    expect(niceness).toBeLessThanOrEqual(Math.max(nicenessMax, getPriority()));
  },
);
