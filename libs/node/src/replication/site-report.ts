import {
  CLOCK_SKEW_MS_MAX,
  SILENCE_MS_MAX,
  copyAgeMs,
  currentTimeline,
  enabledSite,
  lacksPromotion,
} from '@coffer/replication';
import type { Member, Peer, SiteRecord } from '@coffer/replication';
import type { NodeReplication } from './node-replication.ts';
import { lacksSpace } from './lacks-space.ts';

/** Another site, as the active node sees it. Durations in milliseconds. */
export interface PeerReport extends Peer, Pick<Member, 'performance'> {
  readonly isConnected: boolean;
  /** Wall-clock time; undefined if this node has not heard it. */
  readonly heardMs: number | undefined;
  readonly roundTripMs: number;
  readonly skewMs: number;
  /** How far the secondary of the two has got. */
  readonly wal: number;
  readonly lagMs: number;
  /** If not, the lag is at least `lagMs`. */
  readonly isLagKnown: boolean;
  readonly lagBytes?: number;
}

/** The newest WAL number of this site. */
export function lastWal({ records: { set, position }, mode, deps }: NodeReplication): number {
  return mode === 'primary' && set
    ? deps.raft.appliedIndex() + currentTimeline(set.history).offset
    : (position?.wal ?? 0);
}

/** On a primary. */
export function secondaryReports(replication: NodeReplication): readonly PeerReport[] {
  const { records, leader, deps } = replication;
  const [site, { set }] = [enabledSite(records), records];
  if (!site || !set) return [];
  const acknowledgements = leader?.shipper.acknowledgements;
  const [head, nowMs] = [lastWal(replication), deps.clock.monotonicMs()];
  const { offset } = currentTimeline(set.history);
  return set.sites.flatMap((peer) => {
    if (peer.id === site.id) return [];
    const progress = acknowledgements?.of(peer.id);
    const isConnected = acknowledgements?.isConnected(peer.id) === true;
    const stored = site.followers.find(({ id }) => id === peer.id);
    const wal = progress?.wal || (stored?.isStreaming ? stored.index + offset : 0);
    return {
      ...peer,
      isConnected,
      heardMs: progress && deps.clock.nowMs() - (nowMs - progress.heardMs),
      roundTripMs: progress?.roundTripMs ?? 0,
      skewMs: progress?.skewMs ?? 0,
      wal,
      lagMs: isConnected && wal >= head ? 0 : nowMs - (progress?.currentMs ?? acknowledgements?.sinceMs ?? nowMs),
      isLagKnown:
        (isConnected && wal >= head) || (progress !== undefined && progress.currentMs !== acknowledgements?.sinceMs),
      lagBytes: deps.raft.committed.bytesAfter(wal - offset),
    };
  });
}

/** On a secondary; undefined while it follows none. */
export function primaryReport({ records, leader, deps: { clock } }: NodeReplication): PeerReport | undefined {
  const { primary, isDetached } = enabledSite(records) ?? {};
  if (!primary || isDetached) return undefined;
  const { contact, phase } = leader?.replica ?? {};
  const silentMs = contact ? clock.monotonicMs() - contact.heardMs : Infinity;
  const isConnected = phase === 'snapshot' || (phase === 'streaming' && silentMs < SILENCE_MS_MAX);
  const { roundTripMs = 0, skewMs = 0 } = contact ?? {};
  const ageMs = copyAgeMs(records, contact, clock);
  return {
    ...primary,
    isConnected,
    heardMs: contact && clock.nowMs() - silentMs,
    roundTripMs,
    skewMs,
    wal: records.position?.wal ?? 0,
    lagMs: isConnected && contact?.isCurrent ? 0 : (ageMs ?? 0),
    isLagKnown: ageMs !== undefined,
  };
}

/** How far a secondary is behind, in milliseconds, also while it follows no primary. Undefined if that is unknown. */
export function secondaryLagMs(replication: NodeReplication): number | undefined {
  const primary = primaryReport(replication);
  if (!primary) return copyAgeMs(replication.records, undefined, replication.deps.clock);
  return primary.isLagKnown ? primary.lagMs : undefined;
}

/** The IDs of the primaries that this site is in conflict with. A secondary's stored list may be outdated. */
export const conflictingPrimaries = ({ mode, formerPrimary, conflicts = [] }: SiteRecord): readonly string[] =>
  mode === 'primary' || formerPrimary ? conflicts.map(({ id }) => id) : [];

/** The log that a primary keeps for its secondaries, and the most that it will, in bytes. */
export function spoolOf({ deps: { raft }, records }: NodeReplication): { bytes: number; bytesMax: number } {
  const retention = raft.committed.retention();
  if (!retention) return { bytes: 0, bytesMax: records.set?.config.spoolBytesMax ?? 0 };
  return { bytes: raft.committed.bytesAfter(retention.after), bytesMax: retention.bytesMax };
}

export const hasDiverged = ({ leader }: NodeReplication, { formerPrimary }: SiteRecord): boolean =>
  formerPrimary === 'fenced' || leader?.replica?.phase === 'diverged';

/** Whether the last comparison with any other site found a difference. */
export function isCorrupted({ leader, records }: NodeReplication, site: SiteRecord): boolean {
  const differs = ({ id }: Peer): boolean => leader?.shipper.verifications.get(id)?.isEqual === false;
  return site.mode === 'primary' ? (records.set?.sites.some(differs) ?? false) : site.isCorrupted === true;
}

/** What speaks against promoting this secondary. For clients without a token, so it names no path and no file. */
export function notReadyReasons(replication: NodeReplication, site: SiteRecord): readonly string[] {
  const { records, leader, deps } = replication;
  if (!records.position) return ['it has no copy yet'];
  const { disk } = deps.raft.health();
  const skewMs = Math.abs(leader?.replica?.contact?.skewMs ?? 0);
  // After a restart, and on a standby, only the stored flag is left of the last measurement.
  const isMeasured = skewMs > CLOCK_SKEW_MS_MAX;
  const skew = isMeasured
    ? `differs from the primary's by ${String(Math.round(skewMs / 1000))} s`
    : `differed from the primary's by more than ${String(CLOCK_SKEW_MS_MAX / 1000)} s when it was last measured`;
  const reasons: readonly [boolean, string][] = [
    [!leader, 'it has no active node'],
    [disk === 'full' || lacksSpace(deps.raft), 'its disk is full'],
    [disk === 'failed' || disk === 'damaged', 'its disk is failing'],
    [site.formerPrimary === 'fenced', 'another site has replaced it as the primary'],
    [site.formerPrimary !== 'fenced' && lacksPromotion(records), 'it has copied nothing since the last promotion'],
    [leader?.replica?.isRejected === true, 'the primary rejects it, so its copy is getting stale'],
    [site.isCorrupted === true, 'its copy had another hash than the primary'],
    [isMeasured || site.isClockSkewed === true, `its clock ${skew}`],
    [deps.auditFault() !== undefined, 'none of the audit devices of the primary works here'],
    [!deps.seal.wrap.isOpen, 'its seal cannot decrypt the seal wrap keys'],
    [deps.services()?.mounts.hasUnavailable === true, 'a mount cannot be loaded here'],
    [replication.plugins.lacksFiles, 'the file of an external plugin is missing'],
    [replication.plugins.managedKeyProblem !== undefined, replication.plugins.managedKeyProblem ?? ''],
  ];
  return reasons.flatMap(([holds, reason]) => (holds ? [reason] : []));
}
