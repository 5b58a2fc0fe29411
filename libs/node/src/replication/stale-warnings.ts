import { awaitServingSites, staleSites } from '@coffer/replication';
import type { Site, StaleSite } from '@coffer/replication';
import type { NodeReplication } from './node-replication.ts';

/** Until when a site may serve, as the end of a sentence. */
const untilText = ({ untilMs }: StaleSite): string =>
  Number.isFinite(untilMs)
    ? `until ${new Date(Math.ceil(untilMs)).toISOString()}`
    : 'for as long as it reaches the former primary, and for max_staleness after that';

/** See `ReplicationGate.confirmServingSites`. */
export async function confirmServingSites({ leader, deps }: NodeReplication): Promise<readonly string[]> {
  if (!leader)
    return ['the active node has changed: performance secondaries may honor withdrawn access for up to max_staleness'];
  const sites = await awaitServingSites(leader.context, leader.shipper.acknowledgements);
  if (sites.length > 0) deps.meter.count('replication.performance.unconfirmed_writes');
  return sites.map(
    (site) =>
      `the performance secondary "${site.id}" has not confirmed this change: it may honor withdrawn access ${untilText(site)}`,
  );
}

/** The response about sites that the primary has just stopped replicating to. */
export function stillServing(sites: readonly StaleSite[]): { readonly warnings: readonly string[] } | undefined {
  const warnings = sites.map((site) => `the performance secondary "${site.id}" may serve its copy ${untilText(site)}`);
  return warnings.length > 0 ? { warnings } : undefined;
}

/** The performance secondaries that may be serving now. */
export const servingNow = ({ context, shipper }: Site): readonly StaleSite[] =>
  staleSites(context, shipper.acknowledgements, Infinity);
