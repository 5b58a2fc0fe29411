import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { readArchive } from '@coffer/snapshot';
import { StorageError } from '@coffer/storage';
import { DATA_FORMAT } from '../version.ts';
import { ClusterSnapshots } from './cluster-snapshots.ts';
import type { ClusterSnapshotsDeps } from './cluster-snapshots.ts';

/** The layout of a snapshot that a leader saves. */
async function layoutWith(changes = {}): Promise<string | undefined> {
  const state = {
    clusterId: 'c',
    index: 1,
    term: 1,
    peers: [],
    pages: () => Readable.from([[['key', Buffer.from('value')]]]),
    close: () => Promise.resolve(),
    ...changes,
  };
  const snapshots = new ClusterSnapshots({
    raft: { snapshot: () => state },
    folder: join(tmpdir(), `coffer-restore-${randomUUID()}`),
    clock: systemClock,
    log: silentLog,
    formats: { current: () => 3 },
    sealKey: () => ({ encrypt: (bytes: Uint8Array) => bytes }),
  } as unknown as ClusterSnapshotsDeps);
  const read = {
    stateBytesMax: 100,
    state: async (contents: AsyncIterable<Uint8Array>) => void (await buffer(contents)),
  };
  return (await readArchive(await snapshots.save(), read)).Layout;
}

it("saves a snapshot in Vault's layout", async () => {
  expect(await layoutWith()).toBe('entries');
});

it.each([1, 2])('completes no archive if pass %i over the state finds damage at its end', async (failing) => {
  let pass = 0;
  function* pages(): Iterable<unknown> {
    yield [['key', Buffer.from('value')]];
    if (++pass === failing) throw new StorageError('corrupt', 'a record is damaged');
  }
  await expect(layoutWith({ pages })).rejects.toThrow('a record is damaged');
});

describe('a forced restore is rejected', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'coffer-restore-'));
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  /** Restores a snapshot of this data format, which has no keyring. */
  async function restoreOf(format: number) {
    const pages = () => Readable.from([[['key', Buffer.from('value')]]]);
    const state = { clusterId: 'c', index: 1, term: 1, peers: [], pages, close: () => Promise.resolve() };
    const snapshots = new ClusterSnapshots({
      raft: { snapshot: () => state },
      folder: join(folder, 'restore'),
      clock: systemClock,
      random: systemRandom,
      replication: () => ({}),
      log: silentLog,
      formats: { current: () => format, require: () => undefined },
      sealKey: () => ({ encrypt: (bytes: Uint8Array) => bytes }),
    } as unknown as ClusterSnapshotsDeps);
    const archive = await buffer(await snapshots.save());
    return () => snapshots.restore(Readable.from([archive]), true);
  }

  it.each([
    ['of a later data format', DATA_FORMAT + 1, 'the snapshot has the format'],
    ['without a keyring', DATA_FORMAT, 'not from an initialized cluster'],
  ])('for a snapshot %s', async (_, format, message) => {
    const restore = await restoreOf(format);
    await expect(restore()).rejects.toThrow(message);
  });

  it('during another restore', async () => {
    const restore = await restoreOf(DATA_FORMAT);
    const [, second] = await Promise.allSettled([restore(), restore()]);
    expect(second).toMatchObject({
      reason: { message: 'another snapshot is being restored, or checked in a dry run' },
    });
  });
});
