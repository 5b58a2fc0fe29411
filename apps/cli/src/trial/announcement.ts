import { join } from 'node:path';
import { isWindows } from '@coffer/kernel';
import type { RunningTrial } from './bring-up.ts';
import { statusOf } from './link-sites.ts';
import { short } from './start-error.ts';

const nodeRows = ({ nodes, active }: RunningTrial): string =>
  nodes
    .map((node) => `  ${node.id}  ${node.url}  ${node === active ? 'active ' : 'standby'}  log: ${short(node.logFile)}`)
    .join('\n');

const access = ({ active, token, data }: RunningTrial, program: string): string => `\
  Web UI:     ${active.url}/ui/
  Manual:     ${active.url}/ui/docs/
  Root token: ${token}

The root token and the unseal key are in ${short(join(data, 'init.json'))}. Do not use this cluster in production.

Try it in another terminal:

  ${setVariables(active.url, token)}
  ${program} status
  ${program} kv put -mount=secret hello name=world`;

/** What to print once the cluster serves requests. */
export const announcement = (site: RunningTrial, program: string): string => `
Coffer is running: three nodes, unsealed.

${nodeRows(site)}

${access(site, program)}
  ${program} operator raft list-peers
`;

/** The same for two clusters, with the primary first. */
export async function replicationAnnouncement(
  [first, second]: readonly [RunningTrial, RunningTrial],
  program: string,
): Promise<string> {
  const [one, other] = [
    { site: first, mode: (await statusOf(first)).mode ?? 'unknown' },
    { site: second, mode: (await statusOf(second)).mode ?? 'unknown' },
  ];
  const [primary, secondary] = one.mode === 'secondary' ? [other, one] : [one, other];
  const kind = (await statusOf(secondary.site)).serving === undefined ? 'DR' : 'Performance';
  return `
Coffer is running: two clusters of three nodes, unsealed.

${kind} replication: ${primary.mode}
${nodeRows(primary.site)}

${kind} replication: ${secondary.mode}
${nodeRows(secondary.site)}

${access(primary.site, program)}
  ${program} operator replication status
  ${program} operator replication switch ${secondary.site.active.url}
`;
}

const setVariables = (address: string, token: string): string =>
  isWindows
    ? `$env:VAULT_ADDR='${address}'; $env:VAULT_TOKEN='${token}'`
    : `export VAULT_ADDR=${address} VAULT_TOKEN=${token}`;
