/** What a disk that is opened again must hold. */
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Entry } from 'raft-ts';
import { isKept } from './durable.ts';
import { LevelDisk } from './level-disk.ts';

const entries = (from: number, to: number, term: number): Entry[] =>
  Array.from({ length: to - from + 1 }, (_, at) => ({ kind: 'empty', term, index: from + at }));

let folder: string;
let disk: LevelDisk;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coffer-durable-'));
  disk = await LevelDisk.open(join(folder, 'a'), 'a');
  const membership = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
  await disk.adopt({ nodeId: 'a', clusterId: 'c', peer: 1 }, { membership, list: [], nextPeer: 2 });
  await disk.commit({ entries: entries(2, 5, 3), hardState: { term: 3, vote: 0, commit: 1 } });
});

afterEach(async () => {
  await disk.close().catch(() => undefined);
  await rm(folder, { recursive: true });
});

/** Whether the disk as it is now could be taken for what it becomes by `later`. */
async function keeps(later: () => Promise<void>): Promise<boolean> {
  await disk.close();
  await cp(join(folder, 'a'), join(folder, 'copy'), { recursive: true });
  disk = await LevelDisk.open(join(folder, 'a'), 'a');
  await later();
  const copy = await LevelDisk.open(join(folder, 'copy'), 'a');
  await copy.close();
  return isKept(disk.durable, copy.durable);
}

it('is what it is', async () => {
  expect(await keeps(() => Promise.resolve())).toBe(true);
});

it('has the vote, also where the term is the same', async () => {
  const vote = { term: 3, vote: 2, commit: 1 };
  expect(await keeps(() => disk.commit({ entries: [], hardState: vote }))).toBe(false);
});

it('has entries that were acknowledged and are not applied', async () => {
  expect(await keeps(() => disk.commit({ entries: entries(6, 6, 3) }))).toBe(false);
});

it('may lack the end of a log that a write was about to replace: nobody knows whether that failed', async () => {
  const replaces = async (): Promise<void> => {
    await disk.close();
    await expect(disk.commit({ entries: entries(4, 4, 4) })).rejects.toThrow();
    expect(disk.durable.lastIndex).toBe(3);
  };
  expect(await keeps(replaces)).toBe(true);
});
