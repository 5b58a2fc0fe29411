import { pauseOf } from '@coffer/core-records';
import { gauge } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import { awaitsConfirmation, enabledSite, performanceOf, unconfirmedOf } from '@coffer/replication';
import type { NodeReplication } from './node-replication.ts';
import {
  conflictingPrimaries,
  hasDiverged,
  isCorrupted,
  lastWal,
  notReadyReasons,
  primaryReport,
  secondaryReports,
  spoolOf,
} from './site-report.ts';
import type { PeerReport } from './site-report.ts';

const peerReadings = ({ id: peer, isConnected, lagMs, lagBytes }: PeerReport): readonly Reading[] => [
  gauge('replication.dr.connected', Number(isConnected), { peer }),
  gauge('replication.dr.lag_seconds', lagMs / 1000, { peer }),
  ...(lagBytes === undefined ? [] : [gauge('replication.dr.lag_bytes', lagBytes, { peer })]),
];

function performanceReadings({ records, serving }: NodeReplication): readonly Reading[] {
  const config = performanceOf(records);
  if (!config) return [];
  const { ageMs } = serving.staleness;
  return [
    gauge('replication.performance.serving', Number(serving.notServingReason() === undefined)),
    gauge('replication.performance.max_staleness_seconds', config.maxStalenessMs / 1000),
    ...(ageMs === undefined ? [] : [gauge('replication.performance.staleness_seconds', ageMs / 1000)]),
  ];
}

/** Those of the active node; none in a cluster that has never been replicated and is not on hold. */
export function replicationReadings(replication: NodeReplication): readonly Reading[] {
  const pause = pauseOf(replication, 'maintenance');
  if (!replication.leader || !(replication.records.site ?? pause)) return [];
  const paused = gauge('replication.dr.paused', Number(pause !== undefined));
  const site = enabledSite(replication.records);
  if (!site) return [paused];
  const common = [
    paused,
    gauge('replication.wal.last_wal', lastWal(replication)),
    gauge('replication.dr.conflict', Number(conflictingPrimaries(site).length > 0)),
    gauge('replication.dr.corrupted', Number(isCorrupted(replication, site))),
  ];
  if (site.mode === 'primary') {
    const [secondaries, spool] = [secondaryReports(replication), spoolOf(replication)];
    return [
      ...common,
      ...secondaries.flatMap(peerReadings),
      gauge('replication.wal.last_dr_wal', Math.max(0, ...secondaries.map(({ wal }) => wal))),
      gauge('replication.dr.awaits_confirmation', Number(awaitsConfirmation(replication.records))),
      gauge('replication.dr.unconfirmed', Number(unconfirmedOf(replication.records) !== undefined)),
      gauge('replication.dr.spool_bytes', spool.bytes),
      gauge('replication.dr.spool_limit_bytes', spool.bytesMax),
    ];
  }
  // For the next reading.
  void replication.plugins.refresh();
  const primary = primaryReport(replication);
  return [
    ...common,
    ...(primary ? peerReadings(primary) : []),
    ...performanceReadings(replication),
    gauge('replication.fsm.last_remote_wal', lastWal(replication)),
    gauge('replication.dr.ready_to_promote', Number(notReadyReasons(replication, site).length === 0)),
    gauge('replication.dr.diverged', Number(hasDiverged(replication, site))),
  ];
}
