import { isTemplated } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ReportBuilder } from './report-builder.ts';
import { targetAt } from './targets.ts';
import type { Target } from './targets.ts';

const TARGETS_MAX = 100;

/** What a rule has in place of the `*` of a folder's pattern, such as `db` or `db/*`. */
function partBelow(folder: string, rule: string): string | undefined {
  const folders = folder.split('/').slice(0, -1);
  const segments = rule.split('/');
  const rest = segments.slice(folders.length).join('/');
  const isWithin = folders.every(
    (name, at) => segments[at] === name || segments[at] === '+' || segments[at]?.includes('{{'),
  );
  return isWithin && rest !== '' && rest !== '*' ? rest : undefined;
}

/** The secrets and subfolders of a folder that have rules of their own, which can lift the folder's conditions. */
export async function narrowerTargets(
  report: ReportBuilder,
  homes: readonly NamespaceRef[],
  asked: readonly Target[],
): Promise<readonly Target[]> {
  const folders = asked.filter(({ pattern }) => pattern.endsWith('/*'));
  if (folders.length === 0) return [];
  const { policies } = report.simulation;
  const found = new Map<string, Target>();
  for (const home of homes)
    for (const name of await policies.list(home)) {
      await loopShare();
      for (const rule of await policies.rulesOf(home, name))
        for (const { namespace, pattern, capabilities } of folders) {
          const part = partBelow(pattern, home.path + rule.path);
          if (!part || !report.shows(home, `sys/policies/acl/${name}`)) continue;
          if (isTemplated(rule)) {
            report.omitRows('Templated rules within the folder are not covered. Ask for those paths.');
            continue;
          }
          const path = pattern.slice(namespace.path.length, -1) + part;
          found.set(path, { ...targetAt(report.deps.router, { namespace, path }), capabilities });
          if (found.size < TARGETS_MAX) continue;
          report.omitRows(`Only ${String(TARGETS_MAX)} paths within the folder are covered. Ask for its subfolders.`);
          return [...found.values()];
        }
    }
  return [...found.values()];
}
