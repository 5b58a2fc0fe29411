/** Gives each node of a test cluster its own directory at `CLUSTER_FOLDER/logs`, by a mount namespace. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, serverCommand } from './program.mjs';

/** All nodes are told the same path: each sees its own folder there. */
const SEE_OWN_FOLDER = `for config; do :; done
config=\${config#-config=}
logs=\${1:-$(dirname "$config")/logs}
shift
mkdir -p "$logs" "\${config%.hcl}-logs" && mount --bind "\${config%.hcl}-logs" "$logs" && exec "$@"`;

/** @param {string} logs another path than `CLUSTER_FOLDER/logs`, for clusters that share an audit device */
export const commandWithOwnLogs = (command = serverCommand(), logs = '') => [
  'unshare',
  '-m',
  '--propagation',
  'private',
  'sh',
  '-c',
  SEE_OWN_FOLDER,
  'sh',
  logs,
  ...command,
];
export const noMounts = process.platform !== 'linux' || process.getuid() !== 0;

/** Where a node's logs are, seen from outside. */
export const logsOf = (node) => `${node.folder}-logs`;

/** Waits until each node writes to its `audit.log`. A standby forwards requests until it has opened a new device. */
export async function untilEachNodeAudits(cluster) {
  for (const node of cluster.nodes)
    await eventually(`${node.id} audits its own requests`, async () => {
      const { body } = await cluster.request(node, 'GET', 'auth/token/lookup-self');
      return readFileSync(join(logsOf(node), 'audit.log'), 'utf8').includes(body.request_id);
    });
}
