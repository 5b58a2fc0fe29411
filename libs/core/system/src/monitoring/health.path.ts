import { defineCorePath } from '@coffer/core-define-part';
import { pauseOf } from '@coffer/core-records';
import { RequestError, badRequest, field } from '@coffer/sdk';
import type { DataOf, Infer, OperationDeclaration, PathDeclaration } from '@coffer/sdk';
import type { SealStatus } from '@coffer/barrier';
import type { NodeOperations, SealServices } from '../node-operations.ts';
import { sealStatusData } from '../seal/seal.path.ts';
import { sealStatusResponse } from '../responses.ts';
import { haStatusResponse, healthResponse, leaderResponse } from './health-responses.ts';
import type { conditionShape, haNodeShape } from './health-responses.ts';

const codes = {
  conditions: field.bool('Explain the response as a list of conditions, with their remedies.'),
  standbyok: field.string('Return the active status code on a standby.'),
  perfstandbyok: field.string('Return the active status code on a performance standby.'),
  activecode: field.string('Status code for an active node.'),
  standbycode: field.string('Status code for a standby.'),
  sealedcode: field.string('Status code for a sealed node.'),
  uninitcode: field.string('Status code for an uninitialized node.'),
  drsecondarycode: field.string('Status code for a disaster recovery secondary.'),
  stalecode: field.string('Status code for a replicated cluster that does not serve stale data. Default: sealedcode.'),
  unconfirmedcode: field.string('Status code for a DR primary that may have been replaced. Default: activecode.'),
  performancestandbycode: field.string('Status code for a performance standby.'),
  removedcode: field.string('Status code for a node that was removed from its cluster.'),
  haunhealthycode: field.string(
    'Status code for a node that has a failing disk, is partitioned, or knows no active node.',
  ),
};

/** @throws RequestError for what is no number, whether it is used or not */
function codeOf(text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise;
  if (!/^[+-]?\d+$/.test(text)) throw badRequest(`"${text}" is not an HTTP status`);
  return Number(text);
}

/** @throws RequestError for a status that cannot be answered */
function answerable(code: number): number {
  if (code < 200 || code > 599) throw badRequest(`${String(code)} is not an HTTP status between 200 and 599`);
  return code;
}

const isSaid = (text: string | undefined): boolean => text !== undefined && text !== 'false' && text !== '0';

/** The answer is in the status, for balancers that ask by HEAD. */
type Unavailability = 'uninitialized' | 'removed' | 'sealed' | 'unhealthy' | 'stale' | 'secondary';

/** To clients, a DR secondary is a cluster that serves none of them. */
const drMode = (node: NodeOperations): 'disabled' | 'primary' | 'secondary' =>
  node.performanceMode?.() === 'secondary' ? 'disabled' : (node.replicationMode?.() ?? 'disabled');

/** Why the node serves no clients, if so. */
function unavailability(node: NodeOperations, status: SealStatus): Unavailability | undefined {
  if (!status.initialized) return 'uninitialized';
  if (node.removedFromCluster() === true) return 'removed';
  if (status.sealed || node.ending()) return 'sealed';
  if (isUnwell(node)) return 'unhealthy';
  if (node.starting()) return 'sealed';
  if (node.isStale?.()) return 'stale';
  return drMode(node) === 'secondary' || pauseOf(node, 'load-balancing') ? 'secondary' : undefined;
}

/** What `sys/health` tells by its body and its status code. */
export interface Health {
  readonly data: DataOf<typeof healthResponse>;
  /** `sys/seal-status` tells this to everyone. */
  readonly seal: Pick<SealStatus, 'recoverySeal' | 'migration'>;
  /** What `seal_error` says. */
  readonly sealFailure: SealServices['failure'];
  readonly unavailability: Unavailability | undefined;
}

type ConditionsOf = (health: Health) => readonly Infer<typeof conditionShape>[];

export async function readHealth(node: NodeOperations, nowMs: number): Promise<Health> {
  const status = await node.sealStatus();
  const { isSelf, haEnabled } = node.leader();
  const data = healthData(node, status, haEnabled && !isSelf, nowMs);
  return { data, seal: status, sealFailure: node.sealServices.failure, unavailability: unavailability(node, status) };
}

function healthOf(
  node: NodeOperations,
  conditionsOf: ConditionsOf,
  response?: typeof healthResponse,
): OperationDeclaration<unknown, typeof codes> {
  return {
    summary: 'Read the health of this node',
    ...(response && { response }),
    runs: 'local',
    handler: async (_, fields, { nowMs }) => {
      const expected = {
        active: codeOf(fields.activecode, 200),
        unconfirmed: codeOf(fields.unconfirmedcode ?? fields.activecode, 200),
        standby: codeOf(fields.standbycode, 429),
        sealed: codeOf(fields.sealedcode, 503),
        stale: codeOf(fields.stalecode ?? fields.sealedcode, 503),
        uninitialized: codeOf(fields.uninitcode, 501),
        secondary: codeOf(fields.drsecondarycode, 472),
        removed: codeOf(fields.removedcode, 530),
        unhealthy: codeOf(fields.haunhealthycode, 474),
      };
      const health = await readHealth(node, nowMs);
      const isOk = !health.data.standby || isSaid(fields.standbyok) || isSaid(fields.perfstandbyok);
      const serving = node.isUnconfirmed?.() ? 'unconfirmed' : 'active';
      const code = expected[health.unavailability ?? (isOk ? serving : 'standby')];
      const data = fields.conditions ? { ...health.data, conditions: conditionsOf(health) } : health.data;
      return { bare: true, status: answerable(code), data };
    },
  };
}

/** `sys/health`, `sys/seal-status`, `sys/leader`, `sys/ha-status`: about this very node, sealed or not. */
export function healthPaths(
  node: NodeOperations,
  conditionsOf: ConditionsOf = () => [],
): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('health', {
      fields: codes,
      help: { synopsis: 'Reports through the status code whether this node is initialized, unsealed and active.' },
      unauthenticated: true,
      whileSealed: true,
      neverWrapped: true,
      read: healthOf(node, conditionsOf, healthResponse),
      head: healthOf(node, conditionsOf),
    }),
    defineCorePath('seal-status', {
      fields: {},
      help: { synopsis: 'Returns the seal status and unseal progress of this node.' },
      unauthenticated: true,
      whileSealed: true,
      neverWrapped: true,
      rootNamespaceOnly: false,
      read: {
        summary: 'Read the seal status',
        runs: 'local',
        response: sealStatusResponse,
        handler: async () => {
          const status = await node.sealStatus();
          return { bare: true, data: sealStatusData(node, status) };
        },
      },
    }),
    defineCorePath('leader', {
      fields: {},
      help: { synopsis: 'Returns the active node and high availability status.' },
      unauthenticated: true,
      whileSealed: true,
      neverWrapped: true,
      rootNamespaceOnly: false,
      read: {
        summary: 'Read the leader status',
        response: leaderResponse,
        runs: 'local',
        // A sealed node is told of none.
        handler: async () => {
          const { sealed } = await node.sealStatus();
          if (sealed && node.leader().haEnabled) throw new RequestError('sealed');
          return { bare: true, data: leaderData(node) };
        },
      },
    }),
    defineCorePath('ha-status', {
      fields: {},
      help: { synopsis: 'Lists the nodes of this cluster.' },
      rootNamespaceOnly: false,
      onSecondary: 'serve',
      read: {
        summary: 'Read the HA status',
        response: haStatusResponse,
        runs: 'active',
        handler: () => ({ alsoAtTopLevel: true, data: { nodes: node.haNodes().map(haNodeData) } }),
      },
    }),
  ];
}

function isUnwell(node: NodeOperations): boolean {
  const trouble = node.storageTrouble();
  return trouble !== undefined && trouble.serves !== true;
}

/** For everybody, so without names; the log says more. */
const SEAL_ERRORS = {
  decrypt: "no auto-unseal KMS can decrypt this node's key: if sealed, it cannot unseal until one recovers",
  encrypt: 'an auto-unseal KMS cannot encrypt with its newest key: init, rekey and key rotation fail until it recovers',
};

function healthData(
  node: NodeOperations,
  status: SealStatus,
  standby: boolean,
  nowMs: number,
): DataOf<typeof healthResponse> {
  const identity = status.sealed ? undefined : node.clusterIdentity();
  const removed = node.removedFromCluster();
  const trouble = node.storageTrouble();
  const holdSeconds = node.clockHoldSeconds?.() ?? 0;
  return {
    initialized: status.initialized,
    ...(removed === undefined ? {} : { removed_from_cluster: removed }),
    sealed: status.sealed,
    standby: standby || status.sealed || !status.initialized,
    performance_standby: false,
    replication_performance_mode: status.sealed ? 'unknown' : (node.performanceMode?.() ?? 'disabled'),
    replication_dr_mode: status.sealed ? 'unknown' : drMode(node),
    ...(node.isUnconfirmed?.() && { replication_dr_unconfirmed: true }),
    server_time_utc: Math.floor(nowMs / 1000),
    version: node.reportedVersion,
    enterprise: false,
    ...(identity ? { cluster_name: identity.name, cluster_id: identity.id } : {}),
    ...(trouble ? { storage_status: trouble.status, storage_error: trouble.text } : {}),
    ...(node.sealServices.failure && { seal_error: SEAL_ERRORS[node.sealServices.failure] }),
    echo_duration_ms: 0,
    clock_skew_ms: Math.round(node.clockSkewMs()),
    ...(holdSeconds > 0 && { clock_hold: true, clock_hold_remaining_seconds: holdSeconds }),
    replication_primary_canary_age_ms: 0,
  };
}

function leaderData(node: NodeOperations): DataOf<typeof leaderResponse> {
  const leader = node.leader();
  return {
    ha_enabled: leader.haEnabled,
    is_self: leader.isSelf,
    active_time: leader.activeTime ?? '0001-01-01T00:00:00Z',
    leader_address: leader.leaderAddress,
    leader_cluster_address: leader.leaderClusterAddress,
    performance_standby: false,
    performance_standby_last_remote_wal: 0,
    ...(leader.committedIndex === undefined ? {} : { raft_committed_index: leader.committedIndex }),
    ...(leader.appliedIndex === undefined ? {} : { raft_applied_index: leader.appliedIndex }),
  };
}

function haNodeData(haNode: ReturnType<NodeOperations['haNodes']>[number]): Infer<typeof haNodeShape> {
  return {
    hostname: haNode.hostname,
    api_address: haNode.address.apiAddress,
    cluster_address: haNode.address.clusterAddress,
    active_node: haNode.active,
    last_echo: haNode.lastEcho ?? null,
    echo_duration_ms: 0,
    clock_skew_ms: 0,
    replication_primary_canary_age_ms: 0,
    version: haNode.version,
    upgrade_version: haNode.upgradeVersion ?? haNode.version,
    redundancy_zone: haNode.redundancyZone ?? '',
  };
}
