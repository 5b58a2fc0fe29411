/* How the coverage record changes, as pure functions. Times are in milliseconds since 1970. */
import { hash } from 'node:crypto';
import type { AuditCoverage, AuditDeviceRecord, ChainRecord, DeviceCoverage } from '@coffer/core-api';
import type { OtherSite, SiteRef, UnrecordedPeriod } from '@coffer/core-api';

/** With these limits the record has about 130 KB. */
export const CHAINS_MAX = 500;
const PERIODS_MAX = 50;

/** What a node reports of itself. */
export interface NodeChains extends Pick<ChainRecord, 'site' | 'nodeId' | 'address'> {
  /** When it was unsealed, or changed to a new key. */
  readonly sinceMs: number;
  /** Those that have entries. */
  readonly chains: readonly Pick<ChainRecord, 'id' | 'device' | 'startMs'>[];
}

/** What the active node knows of the cluster. */
export interface ClusterView {
  readonly nowMs: number;
  readonly site: SiteRef;
  readonly otherSites: readonly OtherSite[];
  /** When each enrollment was last known to follow this site. */
  readonly followedMs: ReadonlyMap<string, number>;
  /** Undefined while the members are not known. */
  readonly nodeIds: readonly string[] | undefined;
  readonly devices: readonly AuditDeviceRecord[];
}

const idOf = ({ salt }: AuditDeviceRecord): string => hash('sha256', salt, 'hex').slice(0, 16);

const ended = (chains: readonly ChainRecord[], endMs: number, is: (chain: ChainRecord) => boolean): ChainRecord[] =>
  chains.map((chain) => (chain.endMs === undefined && is(chain) ? { ...chain, endMs } : chain));

export const emptyCoverage = (site: SiteRef, nowMs: number): AuditCoverage => ({
  site,
  updatedMs: nowMs,
  devices: [],
  chains: [],
  otherSites: [],
  unrecorded: [],
});

/** Begins the coverage of a device, unless it has begun. */
export function withDevice(
  coverage: AuditCoverage,
  device: AuditDeviceRecord,
  start: Pick<DeviceCoverage, 'sinceMs' | 'reason'>,
): AuditCoverage {
  const [id, { path }] = [idOf(device), device];
  if (coverage.devices.some((known) => known.path === path && known.id === id)) return coverage;
  return {
    ...coverage,
    devices: [...coverage.devices.filter((known) => known.path !== path), { path, id, ...start }],
    chains: ended(coverage.chains, start.sinceMs, (chain) => chain.device === path),
  };
}

/** Adds a node's chains, and ends those from before its restart. @returns the same object if nothing changes */
export function withNode(coverage: AuditCoverage, { chains, sinceMs, ...node }: NodeChains): AuditCoverage {
  const added = chains.filter(({ id }) => !coverage.chains.some((known) => known.id === id));
  const isFormer = (known: ChainRecord): boolean =>
    known.endMs === undefined &&
    known.nodeId === node.nodeId &&
    known.startMs <= sinceMs &&
    !chains.some(({ id }) => id === known.id);
  if (added.length === 0 && !coverage.chains.some(isFormer)) return coverage;
  return {
    ...coverage,
    chains: [...ended(coverage.chains, sinceMs, isFormer), ...added.map((chain) => ({ ...chain, ...node }))],
  };
}

/** A restore takes the record back with the rest of the state, so who has served since its last change is lost. */
export const withRestore = (coverage: AuditCoverage, nowMs: number): AuditCoverage => ({
  ...coverage,
  unrecorded: [
    ...coverage.unrecorded,
    { reason: 'restore', site: coverage.site, fromMs: coverage.updatedMs, toMs: nowMs },
  ],
});

/** Follows changes of the devices, the members and the sites. */
export function withCluster(before: AuditCoverage, view: ClusterView): AuditCoverage {
  const { nowMs, site, nodeIds, devices } = view;
  let coverage = before;
  for (const device of devices) coverage = withDevice(coverage, device, { sinceMs: nowMs, reason: 'upgrade' });
  const isEnabled = (path: string): boolean => devices.some((device) => device.path === path);
  const isOver = (chain: ChainRecord): boolean =>
    chain.site.id !== site.id || nodeIds?.includes(chain.nodeId) === false || !isEnabled(chain.device);
  // A site gets its name when replication is enabled.
  const named = coverage.chains.map((chain) => (chain.site.id === site.id && site.name ? { ...chain, site } : chain));
  return {
    ...withSites(coverage, view),
    devices: coverage.devices.filter(({ path }) => isEnabled(path)),
    chains: ended(named, nowMs, isOver),
  };
}

/** A site that left, or had to be activated again, may have served from its copy, as in a drill. */
function withSites(coverage: AuditCoverage, { nowMs, site, otherSites, followedMs }: ClusterView): AuditCoverage {
  const left = coverage.otherSites
    .filter(({ id, isReplaced }) => id !== site.id && !isReplaced)
    .filter(({ enrollment }) => !otherSites.some((other) => other.enrollment === enrollment))
    .map(({ id, name, enrollment, sinceMs }): UnrecordedPeriod => {
      return { reason: 'site-left', site: { id, name }, fromMs: followedMs.get(enrollment) ?? sinceMs, toMs: nowMs };
    });
  const enrolled = otherSites.map(({ id, name, enrollment, pulledMs, isServing }) => {
    const known = coverage.otherSites.find((other) => other.enrollment === enrollment);
    const isReplaced = pulledMs === undefined && (known?.isReplaced ?? id === coverage.site.id);
    return { id, name, enrollment, sinceMs: known?.sinceMs ?? nowMs, isReplaced, ...(isServing && { isServing }) };
  });
  const gone = coverage.otherSites.filter(
    (known) => !enrolled.some(({ enrollment }) => enrollment === known.enrollment),
  );
  const unrecorded = [...coverage.unrecorded, ...left, ...servingPeriods(gone, nowMs)];
  return { ...coverage, site, otherSites: enrolled, unrecorded };
}

/** Performance secondaries record what they serve in logs that this cluster does not read. */
export const servingPeriods = (sites: AuditCoverage['otherSites'], toMs: number): readonly UnrecordedPeriod[] =>
  sites
    .filter(({ isServing }) => isServing)
    .map(({ id, name, sinceMs }) => ({ reason: 'site-serving', site: { id, name }, fromMs: sinceMs, toMs }));

/** Drops what ended first. Coverage then begins after that, so nothing that is dropped counts as covered. */
export function bounded(coverage: AuditCoverage): AuditCoverage {
  const chains = coverage.chains
    .filter(({ endMs }) => endMs !== undefined)
    .sort((one, other) => (one.endMs ?? 0) - (other.endMs ?? 0))
    .slice(0, Math.max(0, coverage.chains.length - CHAINS_MAX));
  const periods = coverage.unrecorded.slice(0, -PERIODS_MAX);
  return {
    ...coverage,
    devices: coverage.devices.map((device) => {
      const own = chains.filter((chain) => chain.device === device.path);
      const sinceMs = Math.max(...own.map(({ endMs = 0 }) => endMs), ...periods.map(({ toMs }) => toMs));
      return sinceMs > device.sinceMs ? { ...device, sinceMs, reason: 'limit' } : device;
    }),
    chains: coverage.chains.filter((chain) => !chains.includes(chain)),
    unrecorded: coverage.unrecorded.slice(periods.length),
  };
}
