import type { Finding } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import { LOST_WRITES_KEY, enabledSite } from '@coffer/replication';
import type { SiteRecord } from '@coffer/replication';
import type { NodeCondition } from '../conditions/node-subject.ts';
import type { NodeReplication } from './node-replication.ts';
import * as report from './site-report.ts';

const SILENCE_MS_MAX = 10_000;
const LAG_MS_MAX = 30_000;

type Inspect = (replication: NodeReplication, site: SiteRecord) => MaybePromise<Finding | undefined>;

function ofSite(inspect: Inspect): NodeCondition['detect'] {
  return async ({ life: { replication } }) => {
    const site = replication && enabledSite(replication.records);
    if (site && !replication.leader) return [{ isUnknown: true, message: 'Replication is starting.' }];
    const finding = site && (await inspect(replication, site));
    return finding ? [finding] : [];
  };
}

/** @param isFirstAttempt a secondary has not failed to connect, so its copy's age says nothing about the link */
export function lagOf(peers: readonly report.PeerReport[], isFirstAttempt?: boolean): Finding | undefined {
  // A first copy may take long, and a link is down for a moment whenever either site elects a leader.
  const late = peers.filter(({ isConnected, wal, lagMs, isLagKnown }) =>
    isConnected ? wal > 0 && lagMs > LAG_MS_MAX : lagMs >= SILENCE_MS_MAX || !isLagKnown,
  );
  const isUnknown = late.every(({ heardMs, lagMs }) => !heardMs && (isFirstAttempt ?? lagMs < SILENCE_MS_MAX));
  const states = late.map(({ id, isConnected }) => `site ${id} ${isConnected ? 'lags' : 'is not connected'}`);
  return late.length > 0 ? { isUnknown, message: `The link to ${states.join(', and that to ')}.` } : undefined;
}

const lag: Inspect = (replication, site) => {
  if (site.mode === 'primary') return lagOf(report.secondaryReports(replication));
  if (report.hasDiverged(replication, site)) return undefined;
  const primary = report.primaryReport(replication);
  return primary ? lagOf([primary], !replication.leader?.replica?.error) : { message: 'This site follows no primary.' };
};

const divergence: Inspect = (replication, site) => {
  // Either site may have the only good copy, so no command is safe.
  if (report.isCorrupted(replication, site)) return { message: 'The hashes of the primary and a secondary differ.' };
  if (!report.hasDiverged(replication, site) || report.conflictingPrimaries(site).length > 0) return undefined;
  const isFenced = site.formerPrimary === 'fenced';
  return {
    message: isFenced ? 'This cluster is fenced: another was promoted.' : "This secondary's copy has diverged.",
    remedy: "Make sure that the primary has the data to keep. The command saves this cluster's data, and replaces it.",
    command: ['coffer write', '-force', `sys/replication/${isFenced ? 'dr/secondary/update-primary' : 'recover'}`],
  };
};

export const linkConditions: readonly NodeCondition[] = [
  {
    code: 'replication-lagging',
    severity: 'critical',
    scope: 'cluster',
    effect: 'A promotion of the secondary would lose the writes that it lacks.',
    remedy:
      "Check that both sites are unsealed and have a leader, and the network to the primary's cluster port. " +
      'If a secondary is lost for good, run "coffer write sys/replication/dr/primary/revoke-secondary id=SITE".',
    runbook: 'operations/replication.md#a-secondary-lags-or-is-disconnected',
    detect: ofSite(lag),
  },
  {
    code: 'replication-diverged',
    severity: 'critical',
    scope: 'cluster',
    effect: "The secondary has no valid copy of the primary's data.",
    remedy: 'Find out which site is damaged before you replace any data.',
    runbook: 'operations/replication.md#a-secondary-has-diverged',
    detect: ofSite(divergence),
  },
  {
    code: 'replication-conflict',
    severity: 'critical',
    scope: 'cluster',
    effect: 'Two clusters may accept writes, and rotate the same credentials.',
    remedy: 'Choose the cluster to keep. Demote the other, and make it follow with update-primary.',
    runbook: 'operations/replication.md#two-primaries-are-in-conflict',
    detect: ofSite((_, site) => {
      const ids = report.conflictingPrimaries(site).join(', ');
      return ids ? { message: `This cluster is in conflict with another primary: ${ids}.` } : undefined;
    }),
  },
  {
    code: 'lost-writes',
    severity: 'warning',
    scope: 'cluster',
    effect: 'Access that this cluster revoked before a failover may be valid again.',
    remedy: 'First handle all that "coffer operator replication lost-writes" lists. The command discards the report.',
    runbook: 'operations/lost-writes.md#the-report',
    detect: ofSite(({ deps }) => {
      const command = ['coffer delete', 'sys/replication/dr/secondary/lost-writes/all'] as const;
      return deps.raft.get(LOST_WRITES_KEY) && { message: 'A report of lost writes awaits review.', command };
    }),
  },
  {
    code: 'secondary-not-ready',
    severity: 'warning',
    scope: 'cluster',
    effect: 'After a promotion, this cluster may not serve all clients.',
    remedy: 'Fix each reason on every node of this cluster.',
    runbook: 'operations/replication.md#a-secondary-is-not-ready',
    detect: ofSite(async (replication, site) => {
      if (site.mode !== 'secondary' || report.hasDiverged(replication, site)) return undefined;
      const refreshed = replication.plugins.refresh();
      // An HSM that hangs must not hide the reasons that are known.
      if (report.notReadyReasons(replication, site).length === 0) await refreshed;
      const reasons = report.notReadyReasons(replication, site).join('; ');
      return reasons ? { message: `This secondary is not ready to promote: ${reasons}.` } : undefined;
    }),
  },
  {
    code: 'secondary-not-serving',
    severity: 'critical',
    scope: 'node',
    effect: 'The node forwards all requests to the primary. Without the primary, they fail with 503.',
    remedy: 'Repair the link to the primary, or the cause in sys/replication/performance/status.',
    runbook: 'operations/performance-replication.md#a-secondary-does-not-serve',
    fromHealth: ({ data, unavailability }) =>
      unavailability === 'stale' && data.replication_performance_mode === 'secondary'
        ? { message: 'This performance secondary does not serve.' }
        : undefined,
    detect: ({ life }) => {
      const reason = life.replication?.gate?.performance?.notServingReason();
      return reason ? [{ message: `This performance secondary does not serve: ${reason}.` }] : [];
    },
  },
];
