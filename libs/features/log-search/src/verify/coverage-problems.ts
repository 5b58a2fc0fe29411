/* Periods for which it is unknown which logs must exist. */
import type { AuditCoverage, UnrecordedPeriod } from '@coffer/core-api';
import { shortList } from '@coffer/kernel';
import { nodeText, periodText, siteText, timeText } from './problem.ts';
import type { Problem } from './problem.ts';

const NAMES_MAX = 7;
const NOT_RECORDED = 'it is not recorded yet which nodes have served, so audit logs may be missing';

const BEFORE = {
  enabled: 'this audit device was not enabled',
  upgrade: 'it is not recorded which nodes served, so the audit log is unverifiable',
  limit: 'it is no longer recorded which nodes served',
};

/** The nodes that are known to have served in a period, as the end of a message. */
function servers({ chains, site }: AuditCoverage, fromMs: number, toMs: number): string {
  const during = chains.filter(({ startMs, endMs = Infinity }) => startMs < toMs && endMs >= fromMs);
  const names = [...new Set(during.map((chain) => nodeText(chain, site)))];
  return names.length === 0 ? '' : `; known to have served: ${shortList(names, NAMES_MAX)}`;
}

function messageOf({ reason, site, fromMs, toMs }: UnrecordedPeriod, coverage: AuditCoverage): string {
  const period = periodText(fromMs, toMs);
  if (reason === 'restore')
    return (
      `a snapshot restore rolled back the record of which nodes served${period}, so audit logs may be missing` +
      servers(coverage, fromMs, toMs)
    );
  if (reason === 'site-serving')
    return `${siteText(site)} served clients as a performance secondary${period}: check its own audit log`;
  const state = reason === 'site-left' ? 'left the replication set' : 'is not replicating';
  return `${siteText(site)} ${state}, and may have served its copy${period}, as in a drill: check its own audit log`;
}

/** @param sinceMs the start of the period in question; undefined: when the device was enabled */
export function coverageProblems(
  coverage: AuditCoverage | undefined,
  device: string,
  sinceMs: number | undefined,
): readonly Problem[] {
  const start = coverage?.devices.find(({ path }) => path === device);
  if (!coverage || !start) return [{ type: 'uncovered', message: NOT_RECORDED }];
  const problems = coverage.unrecorded
    .filter(({ toMs }) => toMs >= start.sinceMs)
    .map((period): Problem => ({ type: 'uncovered', message: messageOf(period, coverage), ...period }));
  if (start.reason === 'enabled' && sinceMs === undefined) return problems;
  const message = `before ${timeText(start.sinceMs)}, ${BEFORE[start.reason]}${servers(coverage, sinceMs ?? 0, start.sinceMs)}`;
  return [{ type: 'uncovered', message, toMs: start.sinceMs }, ...problems];
}
