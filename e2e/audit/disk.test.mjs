/** The disk of one node's audit log is full or hangs: the others go on. Each node has a small disk for its log. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { SmallDisk, noSmallDisks } from '../harness/small-disk.mjs';

const noDisks = noSmallDisks();

/** All nodes are told the same path: each sees its own disk there. */
const SEE_OWN_DISK = `for config; do :; done
config=\${config#-config=}
logs=$(dirname "$config")/logs
mkdir -p "$logs" && mount --bind "\${config%.hcl}-logs" "$logs" && exec "$@"`;
const command = ['unshare', '-m', '--propagation', 'private', 'sh', '-c', SEE_OWN_DISK, 'sh', ...serverCommand()];

describe(
  'a cluster whose nodes have a disk each for their audit log',
  { skip: noDisks !== undefined && noDisks },
  () => {
    let cluster;
    const disks = new Map();
    before(async () => {
      cluster = await Cluster.start({
        nodes: 3,
        command,
        advertise: (node) => {
          disks.set(node.id, new SmallDisk(`${node.folder}-logs`, { imageMiB: 8, poolMiB: 10 }));
          return node.clusterPort;
        },
      });
      await cluster.mountKv();
      const file = join(cluster.folder, 'logs/audit.log');
      const body = { type: 'file', options: { file_path: file } };
      assert.equal((await cluster.request(cluster.nodes[0], 'PUT', 'sys/audit/file', { body })).status, 204);
    });
    after(async () => {
      await cluster?.stop({ keepData: true });
      for (const disk of disks.values()) disk.remove();
      cluster?.remove();
    });

    const write = (node) => cluster.request(node, 'PUT', 'kv/a', { body: { a: 1 } });

    /** Each node takes writes and serves reads; the one with the broken disk by the active node. */
    const allServe = () =>
      eventually('all nodes serve', async () => {
        for (const node of cluster.nodes) {
          if ((await write(node)).status !== 204) return false;
          if ((await cluster.request(node, 'GET', 'kv/a')).status !== 200) return false;
        }
        return true;
      });

    const faults = [
      ['is full', (disk) => disk.fill(), (disk) => disk.free()],
      ['hangs', (disk) => disk.freeze(), (disk) => disk.thaw()],
    ];
    for (const [what, spoil, mend] of faults) {
      it(`goes on under another node while that of the active one ${what}`, async () => {
        const broken = await cluster.active();
        const disk = disks.get(broken.id);
        spoil(disk);
        try {
          await eventually('another node is active', async () => {
            await write(broken);
            return (await cluster.active()) !== broken;
          });
          await allServe();
          const figures = await cluster.request(broken, 'GET', 'sys/metrics?format=prometheus');
          assert.match(figures.body, /^vault_audit_devices_failing 1$/m);
          // An election may choose the node that would refuse everything: it does not keep the lead.
          for (let turn = 0; turn < 3; turn++) {
            assert.equal((await cluster.request(await cluster.active(), 'PUT', 'sys/step-down')).status, 204);
            await eventually('another node is active', async () => (await cluster.active()) !== broken);
            await allServe();
          }
        } finally {
          mend(disk);
        }
        await eventually('the device works again', async () => {
          const { body } = await cluster.request(broken, 'GET', 'sys/metrics?format=prometheus');
          return /^vault_audit_devices_failing 0$/m.test(body);
        });
      });
    }
  },
);
