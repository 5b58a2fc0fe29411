import { awaitServingSites, performanceSites, staleSites, unfencedPrimaries } from '@coffer/replication';
import type { Records, Site, StaleSite } from '@coffer/replication';
import type { Response, Warn, WriteEffect } from '@coffer/sdk';
import { accessMayRemain } from '@coffer/sdk';
import type { NodeReplication } from './node-replication.ts';

/** Until when a site may serve, as the end of a sentence. */
const untilText = ({ untilMs }: StaleSite): string =>
  Number.isFinite(untilMs)
    ? `until ${new Date(Math.ceil(untilMs)).toISOString()}`
    : 'for as long as it reaches the former primary, and for max_staleness after that';

const unconfirmedWarning = (site: StaleSite): string =>
  site.isUnfenced
    ? `the former primary "${site.id}" has not confirmed this change: it may honor withdrawn access until it is ` +
      'fenced or stopped. If it is gone for good, pass its ID to sys/replication/dr/primary/revoke-secondary'
    : `the performance secondary "${site.id}" has not confirmed this change: it may honor withdrawn access ` +
      untilText(site);

const removedWarning = (site: StaleSite): string =>
  site.isUnfenced
    ? `the former primary "${site.id}" is not fenced, and may serve its data without a time limit: stop and empty it`
    : `the performance secondary "${site.id}" may serve its copy ${untilText(site)}`;

/** Whether another site serves clients as a secondary, or did until lately. */
export const hasServingSites = (records: Records): boolean =>
  performanceSites(records).length > 0 || Boolean(records.set?.formerBounds?.length);

/** See `ReplicationGate.confirmServingSites`. */
export async function confirmServingSites(
  { leader, deps, records }: NodeReplication,
  effect: WriteEffect | undefined,
): Promise<readonly string[]> {
  if (!hasServingSites(records)) {
    const ids = effect === 'revocation' ? unfencedPrimaries(records) : [];
    return ids.map((id) => unconfirmedWarning({ id, untilMs: Infinity, isUnfenced: true }));
  }
  if (!leader)
    return ['the active node has changed: performance secondaries may honor withdrawn access for up to max_staleness'];
  const sites = await awaitServingSites(leader.context, leader.shipper.acknowledgements);
  if (sites.length > 0) deps.meter.count('replication.performance.unconfirmed_writes');
  return sites.map(unconfirmedWarning);
}

/** The response about sites that the primary has just stopped replicating to. */
export function stillServing(
  sites: readonly StaleSite[],
  warn: Warn,
): Pick<Response, 'warnings' | 'details'> | undefined {
  const warnings = sites.map(removedWarning);
  if (sites.some(({ isUnfenced }) => !isUnfenced)) return { warnings, details: accessMayRemain(warnings) };
  for (const warning of warnings) warn(warning);
  return undefined;
}

/** The performance secondaries that may be serving now. */
export const servingNow = ({ context, shipper }: Site): readonly StaleSite[] =>
  staleSites(context, shipper.acknowledgements, Infinity);

/** The former primaries that may be serving now. Once one is removed from the set, nothing records it. */
export const unfencedNow = (site: Site): readonly StaleSite[] =>
  servingNow(site).filter(({ isUnfenced }) => isUnfenced);
