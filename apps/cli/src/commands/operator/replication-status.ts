import type { ApiClient } from '@coffer/api-client';
import type { Command } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { goValue } from '../../output/go-value.ts';
import { titledTable } from '../../output/table.ts';
import { bytesText } from './operator-raft-status.ts';
import type { Data } from '@coffer/api-types';

export const DR = 'sys/replication/dr';

/** Another cluster, as this one sees it. */
type Peer = NonNullable<ReplicationStatus['secondaries']>[number];

/** What the CLI uses of `sys/replication/dr/status`. */
export type ReplicationStatus = Data<'GET sys/replication/dr/status'>;

/** @throws CommandError */
export async function readStatus(client: ApiClient): Promise<ReplicationStatus> {
  const what = `Error reading the replication status of ${client.settings.address}`;
  const response = await withErrorPrefix(what, client.send({ method: 'GET', path: `${DR}/status` }));
  if (typeof response?.data?.mode !== 'string') throw new CommandError(`${what}: the response has no mode`);
  return response.data as ReplicationStatus;
}

const ROWS: readonly (readonly [string, string])[] = [
  ['Mode', 'mode'],
  ['State', 'state'],
  ['Paused', 'paused'],
  ['Cluster ID', 'cluster_id'],
  ['Site ID', 'site_id'],
  ['Secondary ID', 'secondary_id'],
  ['Generation', 'generation'],
  ['Connection', 'connection_state'],
  ['Last WAL', 'last_wal'],
  ['Last Remote WAL', 'last_remote_wal'],
  ['Lag', 'lag_seconds'],
  ['Serving', 'serving'],
  ['Not Serving Because', 'not_serving_reason'],
  ['Staleness (s)', 'staleness_seconds'],
  ['Max Staleness (s)', 'max_staleness'],
  ['Last Error', 'last_error'],
  ['Ready to Promote', 'ready_to_promote'],
];

/** Rows that appear only when they are true. */
const ALARMS: readonly (readonly [string, string])[] = [
  ['Awaits Confirmation', 'awaits_confirmation'],
  ['Demoted', 'demoted'],
  ['Fenced', 'fenced'],
  ['Diverged', 'diverged'],
  ['Verification Failed', 'corrupted_merkle_tree'],
  ['Has Lost Writes', 'has_lost_writes'],
];

const CONFLICT =
  'WARNING! Two clusters were primaries at the same time. Choose the one to keep. On the other, write\n' +
  `${DR}/primary/demote if it is still a primary, and then ${DR}/secondary/update-primary.`;

function lagText({ lag_seconds: seconds, lag_known: isKnown }: Peer | ReplicationStatus): string {
  if (seconds === undefined) return 'n/a';
  return `${seconds.toFixed(1)}s${isKnown === false ? ' or more (unknown)' : ''}`;
}

function statusText(status: ReplicationStatus): string {
  const fields = new Map<string, unknown>(Object.entries(status));
  if (status.lag_seconds !== undefined) fields.set('lag_seconds', lagText(status));
  if (status.paused_by === 'restore-hold') fields.set('paused', 'quarantine');
  const shown = [
    ...ROWS.filter(([, field]) => (fields.get(field) ?? '') !== ''),
    ...ALARMS.filter(([, field]) => fields.get(field) === true),
  ];
  const rows = [
    ...shown.map(([title, field]) => [title, goValue(fields.get(field))]),
    ...(status.conflicting_primaries ?? []).map((id) => ['Conflicting Primary', id]),
    ...(status.unconfirmed_by ?? []).map((id) => ['Role Unconfirmed By', id]),
    ...(status.unfenced_primaries ?? []).map((id) => ['Unfenced Primary', id]),
    ...(status.not_ready_reasons ?? []).map((reason) => ['Not Ready Because', reason]),
  ];
  const secondaries = (status.secondaries ?? []).map((peer) => [
    peer.node_id,
    peer.cluster_address || 'n/a',
    peer.connection_status,
    lagText(peer),
    peer.lag_bytes === undefined ? 'n/a' : bytesText(peer.lag_bytes),
  ]);
  const tables = [titledTable(['Key', 'Value'], rows)];
  if (secondaries.length > 0)
    tables.push(titledTable(['Secondary', 'Address', 'Connection', 'Lag', 'Unreplicated'], secondaries));
  if (status.conflicting_primaries?.length) tables.push(CONFLICT);
  return tables.join('\n\n');
}

export const replicationStatusCommand: Command = {
  name: 'operator replication status',
  synopsis: 'Shows the role, lag and readiness of a cluster in DR replication',
  usage: '[options]',
  help: 'Shows the DR replication status. It needs no token.\n\n    $ vault operator replication status',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run({ client, print }) {
    const status = await readStatus(client);
    if (!print.value(status)) print.line(statusText(status));
    return 0;
  },
};
