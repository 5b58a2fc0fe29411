import { defineCorePath } from '@coffer/core-define-part';
import { pauseOf } from '@coffer/core-records';
import {
  LOST_WRITES_KEY,
  awaitsConfirmation,
  currentTimeline,
  enabledSite,
  performanceOf,
  unconfirmedOf,
  unfencedPrimaries,
} from '@coffer/replication';
import type { SiteRecord } from '@coffer/replication';
import type { Infer, PathDeclaration, ResponseDeclaration } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { NodeReplication } from './node-replication.ts';
import {
  conflictingPrimaries,
  hasDiverged,
  isCorrupted,
  lastWal,
  notReadyReasons,
  primaryReport,
  secondaryLagMs,
  secondaryReports,
  spoolOf,
} from './site-report.ts';
import type { PeerReport } from './site-report.ts';
import { allStatusResponse, statusResponse } from './responses.ts';
import type { peerShape, statusShape } from './responses.ts';

type Data = Infer<typeof statusShape>;

/** A performance secondary can be promoted, so the DR status has all sites. */
type Kind = 'dr' | 'performance';

const DISABLED = { mode: 'disabled' } as const;
const STATES = {
  connecting: 'connecting',
  snapshot: 'merkle-sync',
  streaming: 'stream-wals',
  diverged: 'idle',
} as const;

const seconds = (ms: number): number => Math.round(ms) / 1000;
/** Vault sends these numbers as strings. */
const text = (ms: number): string => String(Math.round(ms));

const peerData = (peer: PeerReport): Infer<typeof peerShape> => ({
  node_id: peer.id,
  api_address: peer.apiAddress,
  cluster_address: peer.clusterAddresses[0] ?? '',
  connection_status: peer.isConnected ? 'connected' : 'disconnected',
  last_heartbeat: peer.heardMs === undefined ? '' : new Date(peer.heardMs).toISOString(),
  last_heartbeat_duration_ms: text(peer.roundTripMs),
  clock_skew_ms: text(peer.skewMs),
  replication_primary_canary_age_ms: text(peer.lagMs),
});

/** Programs know a restore hold as `paused: drill`. */
function pauseData(replication: NodeReplication): { paused: string; paused_by: string } | undefined {
  const reason = pauseOf(replication, 'maintenance');
  return reason && { paused: reason === 'primary-unconfirmed' ? 'unverified' : 'drill', paused_by: reason };
}

function primaryData(replication: NodeReplication, kind: Kind) {
  const secondaries = secondaryReports(replication).filter(({ performance }) => kind === 'dr' || performance);
  const spool = spoolOf(replication);
  const verified = [...(replication.leader?.shipper.verifications.values() ?? [])].sort((a, b) => b.wal - a.wal);
  return {
    state: 'running',
    merkle_root: verified[0]?.hash ?? '',
    last_dr_wal: Math.max(0, ...secondaries.map(({ wal }) => wal)),
    known_secondaries: secondaries.map(({ id }) => id),
    secondaries: secondaries.map((peer) => ({
      ...peerData(peer),
      last_remote_wal: peer.wal,
      lag_seconds: seconds(peer.lagMs),
      lag_known: peer.isLagKnown,
      lag_bytes: peer.lagBytes,
      ...(peer.performance && { max_staleness: peer.performance.maxStalenessMs / 1000 }),
    })),
    paused: '',
    ...pauseData(replication),
    unconfirmed_by: unconfirmedOf(replication.records)?.siteIds ?? [],
    awaits_confirmation: awaitsConfirmation(replication.records),
    unfenced_primaries: unfencedPrimaries(replication.records),
    spool_bytes: spool.bytes,
    spool_limit_bytes: spool.bytesMax,
  };
}

function secondaryData(replication: NodeReplication, site: SiteRecord) {
  const replica = replication.leader?.replica;
  const primary = primaryReport(replication);
  const reasons = notReadyReasons(replication, site);
  const lagMs = secondaryLagMs(replication);
  const trying = replica?.error ? 'transient_failure' : 'connecting';
  return {
    state: replica ? STATES[replica.phase] : 'idle',
    connection_state: primary?.isConnected ? 'ready' : replica ? trying : 'idle',
    merkle_root: replica?.verification?.hash ?? '',
    secondary_id: site.id,
    last_remote_wal: lastWal(replication),
    lag_seconds: seconds(lagMs ?? 0),
    lag_known: lagMs !== undefined,
    known_primary_cluster_addrs: primary?.clusterAddresses ?? [],
    primaries: primary ? [peerData(primary)] : [],
    last_error: replica?.error ?? '',
    ready_to_promote: reasons.length === 0,
    not_ready_reasons: reasons,
    demoted: site.formerPrimary === 'demoted',
    primary_demoted:
      replication.records.position?.isFinal === true && !site.formerPrimary && primary?.isConnected === true,
    fenced: site.formerPrimary === 'fenced',
    diverged: hasDiverged(replication, site),
    has_lost_writes: replication.deps.raft.get(LOST_WRITES_KEY) !== undefined,
    ...servingData(replication),
  };
}

function servingData({ records, serving }: NodeReplication) {
  const config = performanceOf(records);
  if (!config) return undefined;
  const [reason, { ageMs }] = [serving.notServingReason(), serving.staleness];
  return {
    serving: reason === undefined,
    not_serving_reason: reason ?? '',
    staleness_seconds: ageMs === undefined ? null : seconds(ageMs),
    max_staleness: config.maxStalenessMs / 1000,
  };
}

/** @throws StorageError `not-active`, so that the request is forwarded: only the active node talks to other sites */
async function statusOf(replication: NodeReplication | undefined, kind: Kind): Promise<Data> {
  if (kind === 'performance' && replication?.performanceMode === 'disabled') return DISABLED;
  if (replication?.mode === 'secondary') await replication.plugins.refresh();
  const site = replication && enabledSite(replication.records);
  const pause = replication && pauseData(replication);
  if (!site) return pause ? { ...DISABLED, ...pause } : DISABLED;
  const state = replication.deps.raft.state();
  if (state.role === 'standby' && state.leader) throw new StorageError('not-active', 'the active node has the status');
  const { set } = replication.records;
  return {
    mode: site.mode,
    cluster_id: site.setId,
    site_id: site.id,
    generation: Math.max(set ? currentTimeline(set.history).generation : 0, site.primary?.rank.generation ?? 0),
    conflicting_primaries: conflictingPrimaries(site),
    corrupted_merkle_tree: isCorrupted(replication, site),
    last_wal: lastWal(replication),
    primary_cluster_addr: site.advertised ?? '',
    wait: set?.config.wait ?? '',
    strict: set?.config.strict ?? false,
    require_confirmation: set?.config.requireConfirmation ?? 'never',
    ...(site.mode === 'primary' ? primaryData(replication, kind) : secondaryData(replication, site)),
  };
}

const UNCONFIRMED =
  'this DR primary is unconfirmed: the secondaries in unconfirmed_by do not respond. If one has been promoted, stop ' +
  'this cluster or send it no clients. If one is gone for good, revoke it';

function warningsOf(replication: NodeReplication | undefined): { readonly warnings: readonly string[] } | undefined {
  return replication && unconfirmedOf(replication.records) ? { warnings: [UNCONFIRMED] } : undefined;
}

const statusPath = <D>(
  replication: NodeReplication | undefined,
  name: string,
  synopsis: string,
  response: ResponseDeclaration<D>,
  data: () => NoInfer<D> | Promise<NoInfer<D>>,
): PathDeclaration<unknown> =>
  defineCorePath(`replication/${name}`, {
    fields: {},
    help: { synopsis },
    unauthenticated: true,
    // It says that no audit device works.
    serveDespiteAuditFailure: true,
    onSecondary: 'serve',
    read: {
      summary: synopsis.replace(/\.$/, ''),
      runs: 'local',
      response,
      handler: async () => ({ data: await data(), ...warningsOf(replication) }),
    },
  });

/** `sys/replication/status` and its parts. @param replication undefined where the storage cannot be replicated */
export const replicationStatusPaths = (
  replication: NodeReplication | undefined,
): readonly PathDeclaration<unknown>[] => [
  statusPath(replication, 'status', 'Returns the status of all kinds of replication.', allStatusResponse, async () => {
    const dr = await statusOf(replication, 'dr');
    // As Vault Community answers.
    return dr === DISABLED ? dr : { dr, performance: await statusOf(replication, 'performance') };
  }),
  statusPath(replication, 'dr/status', 'Returns the status of disaster recovery replication.', statusResponse, () =>
    statusOf(replication, 'dr'),
  ),
  statusPath(replication, 'performance/status', 'Returns the status of performance replication.', statusResponse, () =>
    statusOf(replication, 'performance'),
  ),
];
