import { cp, rename, rm } from 'node:fs/promises';
import { until } from '@coffer/testing';
import { jest } from '@jest/globals';
import type { DiskChange } from '../disk/level-disk.ts';
import { LevelDisk } from '../disk/level-disk.ts';
import { put, TestCluster } from './test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  jest.restoreAllMocks();
  await cluster.destroy();
});

describe('the only voter', () => {
  it('never reads older than what a member without a vote has shown', async () => {
    const a = await cluster.bootstrap('a');
    const b = await cluster.join('b', true);
    // Its disk is slow: what is committed is applied there a while after the other has it.
    const { commit } = LevelDisk.prototype;
    jest.spyOn(LevelDisk.prototype, 'commit').mockImplementation(async function (this: LevelDisk, change: DiskChange) {
      if (this.identity?.nodeId === 'a') await new Promise((resolve) => setTimeout(resolve, 10));
      return commit.call(this, change);
    });
    let over = false;
    const writing = (async () => {
      const open = new Set<Promise<unknown>>();
      for (let at = 0; !over; at++) {
        const one = put(a, 'k', String(at)).finally(() => open.delete(one));
        open.add(one);
        await new Promise((resolve) => setTimeout(resolve, at % 7));
      }
      await Promise.all(open);
    })();
    let stale = 0;
    for (let reads = 0; reads < 300; reads++) {
      await b.readBarrier();
      const shown = b.appliedIndex();
      await a.readBarrier();
      if (a.appliedIndex() < shown) stale++;
    }
    over = true;
    await writing;
    expect(stale).toBe(0);
  });

  it('leads again though it was killed as soon as the other was removed', async () => {
    await cluster.of('a', 'b');
    const last = cluster.leader().self.nodeId;
    const other = last === 'a' ? 'b' : 'a';
    await cluster.leader().removePeer(other);
    // What kill -9 leaves at this moment.
    await cp(cluster.path(last), cluster.path('killed'), { recursive: true });
    for (const name of [last, other]) await cluster.close(name);
    await rm(cluster.path(last), { recursive: true });
    await rename(cluster.path('killed'), cluster.path(last));
    const again = await cluster.restart(last);
    await until(() => again.state().role === 'active');
    await put(again, 'k', 'v');
  });
});
