import type { PartContext } from '@coffer/core-api';
import { readCoverage, servingPeriods } from '@coffer/core-audit';
import type { EntryFilter } from './entry-filter.ts';

/** The other sites that served clients as performance secondaries in a period. Their logs cannot be searched here. */
export async function unsearchedSites(
  { barrier, sites }: Pick<PartContext, 'barrier' | 'sites'>,
  { sinceMs = 0, untilMs = Infinity }: Pick<EntryFilter, 'sinceMs' | 'untilMs'>,
): Promise<readonly string[]> {
  const { unrecorded = [], otherSites = [] } = (await readCoverage(barrier)) ?? {};
  const periods = [...unrecorded, ...servingPeriods(otherSites, Infinity)]
    .filter(({ reason, site }) => reason === 'site-serving' && site.id !== sites.own().id)
    .filter(({ fromMs, toMs }) => fromMs <= untilMs && toMs >= sinceMs);
  return [...new Set(periods.map(({ site }) => site.name ?? site.id))];
}
