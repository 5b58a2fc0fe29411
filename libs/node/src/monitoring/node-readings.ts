import type { CacheFigures } from '@coffer/barrier';
import type { AuditService } from '@coffer/core-audit';
import { gauge, total } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import type { ScheduleFigures } from '../snapshots/snapshot-scheduler.ts';

/** What a node knows of itself. */
export interface NodeState {
  readonly unsealed: boolean;
  readonly active: boolean;
  readonly replicationMode?: string | undefined;
  readonly performanceMode?: string | undefined;
  readonly inFlight: number;
  readonly cache: CacheFigures;
  /** Of an unsealed node. */
  readonly audit: AuditService['figures'] | undefined;
  /** Those who hear of events at this node. */
  readonly subscriptions: number;
  /** Of an unsealed node. */
  readonly webhooks: { readonly failing: number; readonly waiting: number } | undefined;
  /** Where the storage takes snapshots. */
  readonly snapshots: ScheduleFigures | undefined;
  /** That this node's last decryption check found. */
  readonly undecryptableRecords?: number | undefined;
}

/** All that costs nothing to look up. */
export function nodeReadings(state: NodeState): readonly Reading[] {
  const { unsealed, active, inFlight, cache } = state;
  return [
    gauge('core.unsealed', Number(unsealed)),
    gauge('core.active', Number(active)),
    gauge('core.standby', Number(unsealed && !active)),
    gauge('core.in_flight_requests', inFlight),
    gauge('events.subscriptions', state.subscriptions),
    gauge('events.webhooks_failing', state.webhooks?.failing ?? 0),
    gauge('events.webhooks_waiting', state.webhooks?.waiting ?? 0),
    gauge('core.replication.dr.primary', Number(state.replicationMode === 'primary')),
    gauge('core.replication.dr.secondary', Number(state.replicationMode === 'secondary')),
    gauge('core.replication.performance.primary', Number(state.performanceMode === 'primary')),
    gauge('core.replication.performance.secondary', Number(state.performanceMode === 'secondary')),
    gauge('barrier.undecryptable_records', state.undecryptableRecords ?? 0),
    total('cache.hit', cache.hits),
    total('cache.miss', cache.misses),
    total('cache.write', cache.writes),
    ...auditReadings(state.audit),
    ...snapshotReadings(state.snapshots),
  ];
}

function auditReadings(figures: AuditService['figures'] | undefined): readonly Reading[] {
  const { devices = 0, working = 0, unrecorded = 0, freeBytes } = figures ?? {};
  return [
    gauge('audit.devices', devices),
    gauge('audit.devices_failing', devices - working),
    total('audit.log_failure', unrecorded),
    ...(freeBytes === undefined ? [] : [gauge('audit.disk_free_bytes', freeBytes)]),
  ];
}

function snapshotReadings(figures: ScheduleFigures | undefined): readonly Reading[] {
  if (figures === undefined) return [];
  const { schedules, failing, resting } = figures;
  return [
    gauge('autosnapshots.schedules', schedules),
    gauge('autosnapshots.failing', failing),
    gauge('autosnapshots.resting', resting),
  ];
}
