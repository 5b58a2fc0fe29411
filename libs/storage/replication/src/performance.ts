/* Which sites serve clients as secondaries, as pure functions of the records. */
import { enabledSite } from './records.ts';
import type { Member, PerformanceConfig, Records, ReplicationSet } from './records.ts';
import { rejected } from './replication-error.ts';

/** @param id left out: this site */
export const performanceOf = (records: Records, id = enabledSite(records)?.id): PerformanceConfig | undefined =>
  records.set?.sites.find((site) => site.id === id)?.performance;

/** The other sites that serve clients. */
export const performanceSites = (records: Records): readonly Member[] =>
  records.set?.sites.filter(({ id, performance }) => performance && id !== enabledSite(records)?.id) ?? [];

/** Records until when a site may serve by its present settings, before they are lowered or removed. */
export function withFormerBound(set: ReplicationSet, id: string, nowMs: number): ReplicationSet {
  const site = set.sites.find((one) => one.id === id);
  if (!site?.performance) return set;
  const { certificate, performance } = site;
  const open = set.formerBounds?.filter(({ untilMs }) => untilMs > nowMs) ?? [];
  const earlier = open.find((bound) => bound.certificate === certificate);
  const untilMs = Math.max(earlier?.untilMs ?? 0, nowMs + performance.maxStalenessMs);
  return { ...set, formerBounds: [...open.filter((bound) => bound !== earlier), { id, certificate, untilMs }] };
}

export const withPerformance = (
  set: ReplicationSet,
  id: string,
  performance: PerformanceConfig | undefined,
): ReplicationSet => ({ ...set, sites: set.sites.map((site) => (site.id === id ? { ...site, performance } : site)) });

/** @throws ReplicationError unless the site takes part in performance replication */
export function reconfigured(
  set: ReplicationSet,
  id: string,
  change: Partial<PerformanceConfig>,
  nowMs: number,
): ReplicationSet {
  const before = set.sites.find((site) => site.id === id)?.performance;
  if (!before) throw rejected(`id: no performance secondary has the ID "${id}"`);
  const after = { ...before, ...change };
  const isLowered = after.maxStalenessMs < before.maxStalenessMs;
  return withPerformance(isLowered ? withFormerBound(set, id, nowMs) : set, id, after);
}
