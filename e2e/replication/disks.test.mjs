/** Two sites on small disks that fill up: each reports it, and neither loses data. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { SmallDisk, noSmallDisks } from '../harness/small-disk.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link, snapshotsOf } from '../harness/sites.mjs';

const MIB = 2 ** 20;

async function startSite() {
  let disk;
  const advertise = (node) => {
    disk = new SmallDisk(node.folder, { imageMiB: 200, poolMiB: 256 });
    return node.clusterPort;
  };
  const storageLines = () => '  trailing_logs = 16\n  snapshot_threshold = 16\n';
  return Object.assign(await Site.start({ advertise, storageLines, balanced: true }), { disk });
}

describe('disaster recovery with full disks', { skip: noSmallDisks() }, () => {
  let a;
  let b;
  const acknowledged = new Map();

  /** Of 128 KiB each. */
  async function write(count, nameOf) {
    for (let at = 0; at < count; at++) {
      const value = randomBytes(MIB / 16).toString('hex');
      await a.must('POST', `kv/${nameOf(at)}`, { value });
      acknowledged.set(nameOf(at), value);
    }
  }

  before(async () => {
    [a, b] = await Promise.all([startSite(), startSite()]);
    await a.cluster.mountKv();
    await write(32, (at) => `first-${at}`);
    await link(a, b, 'b');
  });
  after(async () => {
    for (const site of [a, b].filter(Boolean)) {
      site.balancer.close();
      await site.cluster.stop({ keepData: true });
      site.disk.remove();
      site.cluster.remove();
    }
  });

  it("a secondary's full disk does not stop the primary, and it catches up when there is space", async () => {
    // Again and again, since LevelDB frees space in the background.
    await eventually('it reports the disk', async () => {
      b.disk.fill();
      await write(1, () => 'until-full');
      return (await b.status()).not_ready_reasons.includes('its disk is full');
    });
    await write(8, (at) => `while-full-${at}`);
    b.disk.free();
    await caughtUp(a, b);
    await assertEqualCopy(b);
  });

  it('the spool is cut before it fills the disk; a secondary without space for the snapshot keeps its copy', async () => {
    const { last_remote_wal: wal } = await b.status();
    a.balancer.cut();
    b.balancer.cut();
    await write(512, () => 'hot');
    b.disk.fill(2 * MIB);
    a.balancer.heal();
    b.balancer.heal();
    const status = await b.until('it reports the disk', ({ last_error: error }) => /disk is too full/.test(error));
    assert.deepEqual([status.last_remote_wal, snapshotsOf(b)], [wal, 1]);
    b.disk.free();
    await caughtUp(a, b);
    assert.equal(snapshotsOf(b), 2);
    await assertEqualCopy(b);
  });

  it("the primary's full disk rejects writes, and replication goes on when there is space", async () => {
    await eventually('a write is rejected', async () => {
      a.disk.fill();
      // 503 where a write meets the full disk before a measurement does.
      return [503, 507].includes((await a.request('POST', 'kv/rejected', { value: 'x'.repeat(MIB / 8) })).status);
    });
    a.disk.free();
    await eventually('it writes again', () => write(1, () => 'afterwards').then(() => true));
    await caughtUp(a, b);
    await assertEqualCopy(b);
  });

  it('the promoted secondary has every acknowledged write', async () => {
    await a.kill();
    await eventually('a promotion', () => b.must('POST', `${DR}/secondary/promote`));
    for (const [name, value] of acknowledged) assert.ok((await b.must('GET', `kv/${name}`)).data.value === value, name);
  });
});
