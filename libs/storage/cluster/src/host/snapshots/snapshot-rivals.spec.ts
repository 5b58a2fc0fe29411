import { StorageError } from '@coffer/storage';
import type { SnapshotMeta } from 'raft-ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { NO_MEMBERS } from '../../disk/members.ts';
import { encodeSnapshot, type SnapshotHeader } from '../../disk/snapshot.codec.ts';
import type { Transport } from '../../cluster.ts';
import { recordingLog } from '../../transport/test-transport.fixture.ts';
import type { RaftDriver } from '../driver/raft-driver.ts';
import { SnapshotExchange } from './snapshot-exchange.ts';

const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [] };
const meta: SnapshotMeta = { index: 12, term: 3, membership };

/** Contents of which nothing ever comes. */
const never = (): AsyncIterable<Uint8Array> => ({
  [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }),
});

async function* noPages(): AsyncGenerator<never> {
  // A state without records.
}

function exchange(): { readonly exchange: SnapshotExchange; leads(peer: number): void; readonly begun: () => number } {
  let leader = 0;
  let begun = 0;
  const disk = {
    staged: {
      begin: () => {
        begun += 1;
        return Promise.resolve();
      },
    },
  } as unknown as LevelDisk;
  const driver = {
    get standing() {
      return { role: 'follower', leader, term: 3 };
    },
    offer: () => {
      throw new Error('offered');
    },
  } as unknown as RaftDriver;
  const made = new SnapshotExchange({
    disk,
    driver,
    transport: {} as Transport,
    log: recordingLog().log,
    self: 2,
    clusterId: 'c',
  });
  return { exchange: made, leads: (peer) => void (leader = peer), begun: () => begun };
}

describe('a follower that is sent snapshots', () => {
  it('takes none of another cluster, nor another one than was announced', async () => {
    const { exchange: follower } = exchange();
    const members = { ...NO_MEMBERS, membership };
    const sent = (header: Partial<SnapshotHeader>): Promise<void> => {
      const whole = { clusterId: 'c', index: 12, term: 3, leaderTerm: 3, members, ...header };
      return follower.receive(1, meta, encodeSnapshot(whole, noPages()));
    };
    await expect(sent({ clusterId: 'd' })).rejects.toThrow('the snapshot is from another cluster');
    await expect(sent({ index: 13 })).rejects.toThrow('not the one that was announced');
    await expect(sent({ term: 2 })).rejects.toThrow('not the one that was announced');
    await expect(sent({})).rejects.toThrow('offered');
  });

  it('takes none of a node that does not lead, where it knows who does', async () => {
    const { exchange: follower, leads, begun } = exchange();
    leads(1);
    await expect(follower.receive(3, meta, never())).rejects.toEqual(
      new StorageError('conflict', 'the snapshot is not from the leader'),
    );
    expect(begun()).toBe(0);
  });

  it('takes one at a time, and gives up one that never ends when the leader sends another', async () => {
    const { exchange: follower, leads, begun } = exchange();
    const endless = follower.receive(3, meta, never());
    const gaveUp = expect(endless).rejects.toThrow('the leader is sending a different snapshot');
    await expect(follower.receive(1, meta, never())).rejects.toThrow('another snapshot is being received');
    leads(1);
    await expect(follower.receive(1, meta, never())).rejects.toThrow('another snapshot is being received');
    await gaveUp;
    // The leader tries again.
    void follower.receive(1, meta, never());
    await Promise.resolve();
    expect(begun()).toBe(2);
    await expect(follower.receive(1, meta, never())).rejects.toThrow('another snapshot is being received');
  });
});
