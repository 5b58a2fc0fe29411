import { ConfigError } from '@coffer/hcl';
import type { HclObject, Position } from '@coffer/hcl';
import { renderAddress, withScheme } from './address-template.ts';
import { RAFT_NOT_IN_EFFECT } from './known-members.ts';
import { readAutopilot } from './read-autopilot.ts';
import { optional } from './read-listener.ts';
import { databaseKinds, isDatabase, readRemoteStorage } from './read-remote-storage.ts';
import { BlockReader } from './reader.ts';
import type { ConfigNote } from './reader.ts';
import type { RetryJoinConfig, StorageConfig } from './server-config.ts';

/** Kinds of storage that Vault has, or had. */
const KNOWN_ELSEWHERE: ReadonlySet<string> = new Set([
  'aerospike',
  'alicloudoss',
  'azure',
  'cassandra',
  'cockroachdb',
  'couchdb',
  'foundationdb',
  'gcs',
  'manta',
  'mssql',
  'mysql',
  'oci',
  's3',
  'spanner',
  'swift',
  'zookeeper',
]);

const MIGRATION =
  '. To move its data, run "coffer operator import" against the running Vault (docs/getting-started/migrate-from-vault.md)';

/** Whether `readStorage` knows a type of storage. */
export const isStorageType = (type: string): boolean => ['raft', 'file', 'inmem'].includes(type) || isDatabase(type);

/** `storage "…" { … }`. @throws ConfigError, also for a kind of storage that this program does not have */
export function readStorage(
  file: string,
  type: string,
  body: HclObject,
  at: Position,
): { readonly storage: StorageConfig; readonly notes: readonly ConfigNote[] } {
  const reader = new BlockReader(file, body);
  if (type === 'inmem') return { storage: { kind: 'inmem' }, notes: reader.rest() };
  if (isDatabase(type)) return readRemoteStorage(file, type, body, at, 'storage');
  if (type === 'file') return readFileStorage(reader);
  if (type !== 'raft') {
    const [what, wayOut] = KNOWN_ELSEWHERE.has(type) ? ['is not available', MIGRATION] : ['is not known', ''];
    throw new ConfigError(
      file,
      at,
      `storage "${type}" ${what}: expected one of "raft", "file", ${databaseKinds()}, "inmem"${wayOut}`,
    );
  }
  const path = reader.text('path');
  if (path === undefined || path === '')
    throw reader.error(reader.at, 'storage "raft": expected path, the data directory');
  const nodeId = reader.text('node_id');
  if (nodeId !== undefined && !/^[A-Za-z0-9]([A-Za-z0-9_.-]{0,62}[A-Za-z0-9])?$/.test(nodeId)) {
    throw reader.error(reader.position('node_id'), 'node_id: expected up to 64 letters, digits, ".", "_" and "-"');
  }
  const joins = reader.blocks('retry_join').map((block) => readRetryJoin(file, block.body));
  const storage: StorageConfig = {
    kind: 'raft',
    path,
    performanceMultiplier: reader.int('performance_multiplier', { min: 0, max: 10 }) || 1,
    retryJoin: joins.map((join) => join.target),
    joinAsNonVoter: reader.bool('retry_join_as_non_voter') ?? false,
    ...readAutopilot(reader),
    ...optional('nodeId', nodeId),
    ...optional('trailingLogs', reader.int('trailing_logs', { min: 0, max: 100_000_000 })),
    ...optional('snapshotThreshold', reader.int('snapshot_threshold', { min: 0, max: 100_000_000 })),
    ...optional('minFreeSpace', readMinFreeSpace(reader)),
    ...optional('maxEntrySize', reader.int('max_entry_size', { min: 1024, max: 64 * 1024 * 1024 })),
  };
  return {
    storage,
    notes: [...joins.flatMap((join) => join.notes), ...reader.notInEffect(RAFT_NOT_IN_EFFECT), ...reader.rest()],
  };
}

const readMinFreeSpace = (reader: BlockReader): number | undefined =>
  reader.int('min_free_space', { min: 0, max: Number.MAX_SAFE_INTEGER });

/** Vault's storage for one node, which most files for its image name. Here that is Raft with nobody to join. */
function readFileStorage(reader: BlockReader): ReturnType<typeof readStorage> {
  const path = reader.text('path');
  if (path === undefined || path === '')
    throw reader.error(reader.at, 'storage "file": expected path, the data directory');
  return {
    storage: {
      kind: 'raft',
      declaredType: 'file',
      path,
      performanceMultiplier: 1,
      retryJoin: [],
      joinAsNonVoter: false,
      ...optional('minFreeSpace', readMinFreeSpace(reader)),
    },
    notes: reader.rest(),
  };
}

function readRetryJoin(
  file: string,
  body: HclObject,
): { readonly target: RetryJoinConfig; readonly notes: readonly ConfigNote[] } {
  const reader = new BlockReader(file, body);
  const autoJoin = readAutoJoin(file, reader);
  const text = reader.text('leader_api_addr');
  const reject = (reason: string): Error =>
    reader.error(reader.position('leader_api_addr'), `leader_api_addr: ${reason}`);
  const address = text ? withScheme(renderAddress(text, reject), 'https') : undefined;
  if (address === undefined && autoJoin === undefined)
    throw reader.error(reader.at, 'retry_join: expected leader_api_addr or auto_join');
  if (address !== undefined && autoJoin !== undefined)
    throw reader.error(reader.position('auto_join'), 'retry_join: expected leader_api_addr or auto_join, not both');
  if (address !== undefined && !/^https?:\/\/[^/\s]+\/?$/.test(address))
    throw reject('expected an address such as "https://10.0.0.1:8200"');
  const target: RetryJoinConfig = {
    ...optional('leaderApiAddr', address),
    ...optional('autoJoin', autoJoin),
    ...optional('caCert', reader.text('leader_ca_cert')),
    ...optional('caCertFile', reader.text('leader_ca_cert_file')),
    ...optional('clientCert', reader.text('leader_client_cert')),
    ...optional('clientCertFile', reader.text('leader_client_cert_file')),
    ...optional('clientKey', reader.text('leader_client_key')),
    ...optional('clientKeyFile', reader.text('leader_client_key_file')),
    ...optional('tlsServername', reader.text('leader_tls_servername')),
  };
  return { target, notes: reader.rest() };
}

/** Vault's default port. */
const API_PORT = 8200;

function readAutoJoin(file: string, reader: BlockReader): RetryJoinConfig['autoJoin'] {
  const text = reader.text('auto_join');
  const scheme = reader.text('auto_join_scheme') ?? 'https';
  const port = reader.int('auto_join_port', { min: 1, max: 65_535 }) ?? API_PORT;
  if (scheme !== 'http' && scheme !== 'https')
    throw reader.error(reader.position('auto_join_scheme'), 'auto_join_scheme: expected http or https');
  return text === undefined ? undefined : { text, scheme, port, file, at: reader.position('auto_join') };
}
