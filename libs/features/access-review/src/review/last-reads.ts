import { permits } from '@coffer/core-authorizer';
import type { UsageScan } from '@coffer/feature-usage';
import { isoTime, mapSharing } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { ReportBuilder } from './report-builder.ts';
import type { Row, WhoReport } from './review-schema.ts';
import { secretName, targetsOf } from './targets.ts';
import type { Target } from './targets.ts';

const PERIOD = { start_time: undefined, end_time: undefined };

/** How the tallies know the client. They do not tell which group, shared role or agent a read came through. */
function readerOf({ type, name, entity_id: entityId }: Row): string | undefined {
  if (type === 'agent') return undefined;
  return entityId || (type === 'token' ? name : undefined);
}

/** Adds when each client last read the secret. */
export async function withLastReads(data: WhoReport, { groups, coverage }: UsageScan): Promise<WhoReport> {
  const lastReads = new Map<string, number>();
  // A later read may lie in a gap.
  const fromMs = coverage.complete ? 0 : Date.parse(coverage.start_time);
  for (const { client, operation, lastMs } of groups.toReversed())
    if (client && operation === 'read' && lastMs >= fromMs)
      lastReads.set(client.entityId || `token/${client.displayName}`, lastMs);
  const rows = await mapSharing(data.rows, (row) => {
    const reader = readerOf(row);
    if (reader === undefined || row.path !== data.path || !row.capabilities.includes('read')) return row;
    const lastMs = lastReads.get(reader);
    if (lastMs !== undefined) return { ...row, last_read: isoTime(lastMs) };
    return coverage.complete ? { ...row, unread_since: coverage.start_time } : row;
  });
  const gap = coverage.gaps.slice(0, 1).map((why) => `Reads may be missing (see "coffer kv readers"): ${why}.`);
  return { ...data, rows, unknown: [...data.unknown, ...gap] };
}

/** The recorded reads of a KV secret, if the caller may ask for its readers. */
export async function searchReads(report: ReportBuilder, target: Target): Promise<UsageScan | undefined> {
  const { namespace, path, pattern } = target;
  const mount = report.deps.router.mount(namespace, path);
  const name = mount?.type.secrets && pattern === namespace.path + path && secretName(mount, path);
  if (!mount || !name) return undefined;
  const readers = { path: 'sys/internal/audit/secret-readers', data: { path: mount.prefix + name } };
  if (!permits(report.caller, { ...readers, namespace, operation: 'update', sudo: true })) return undefined;
  // Before an upgrade from KV version 1, the secret was read at its name.
  const [named] = targetsOf(report.deps.router, { namespace, path: mount.prefix + name }, new Set());
  const paths = [path.slice(mount.prefix.length), ...(named.path === path ? [name] : [])];
  const selector = { type: 'secrets', mountAccessors: [mount.entry.accessor], paths, byClient: true } as const;
  try {
    return await report.deps.usage().report(report.caller, PERIOD, selector, (scan) => Promise.resolve(scan));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    report.unknown.add(`Reads of the secret are unknown: ${error.message || error.code}.`);
    return undefined;
  }
}
