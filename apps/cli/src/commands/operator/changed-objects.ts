/* How `operator upgrade check` and `operator import verify` report the stored objects whose meaning changes. */
import type { ApiClient } from '@coffer/api-client';
import type { VerificationReport } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';
import type { ChangeReport, ChangedObject } from '@coffer/server/upgrade-check';
import { titledTable } from '../../output/table.ts';

/** The text shows so many objects of a change that needs no action. The JSON output has all. */
const SHOWN_MAX = 20;

function changeText(objects: readonly [ChangedObject, ...ChangedObject[]]): string {
  const [{ code, change, remedy, needs_action: needsAction }] = objects;
  const shown = needsAction ? objects : objects.slice(0, SHOWN_MAX);
  const rows = shown.map(({ namespace, path, detail }) => [namespace || 'root', path, detail || '-'].map(visibleLine));
  const omitted = objects.length - shown.length;
  return [
    `${code}${needsAction ? ' (needs action)' : ''}: ${change}.`,
    `Remedy: ${remedy}.`,
    '',
    titledTable(['Namespace', 'Path', 'Detail'], rows),
    ...(omitted > 0 ? [`and ${String(omitted)} more, which -format=json lists`] : []),
  ].join('\n');
}

/** Returns a paragraph and a table for each change, with those that need action first. */
export function changedObjectsText(objects: readonly ChangedObject[]): string {
  const sorted = objects.toSorted((a, b) => Number(b.needs_action) - Number(a.needs_action));
  const byCode = Map.groupBy(sorted, ({ code }) => code);
  return [...byCode.values()].map((group) => changeText(group as [ChangedObject, ...ChangedObject[]])).join('\n\n');
}

/**
 * Finds the objects of a running Vault or OpenBao whose meaning an import changes.
 *
 * @param ignore leaves out the objects whose paths begin with one of these
 * @throws SourceError if the source cannot be reached
 */
export async function changesInSource(source: ApiClient, ignore: readonly string[] = []): Promise<ChangeReport> {
  const { sourceRequests } = await import('@coffer/import');
  const { checkImportSource } = await import('@coffer/server/upgrade-check');
  const report = await checkImportSource(sourceRequests(source));
  const isWanted = (path: string): boolean => !ignore.some((prefix) => path.startsWith(prefix));
  return {
    changed_objects: report.changed_objects.filter(({ namespace, path }) => isWanted(namespace + path)),
    unknown: report.unknown.filter(({ path }) => isWanted(path)),
  };
}

/** Returns the result of this check, with tables for the web UI. */
export function changesReport({ changed_objects: objects, unknown }: ChangeReport): VerificationReport {
  const rowOf = ({ namespace, path, detail, change, remedy }: ChangedObject): readonly string[] => [
    namespace + path,
    detail,
    change,
    remedy,
  ];
  const columns = ['Object', 'Detail', 'Change', 'Remedy'];
  const urgent = objects.filter((object) => object.needs_action);
  const others = objects.filter((object) => !object.needs_action);
  const tables = [
    { title: 'Changes that need action', columns, rows: urgent.map(rowOf) },
    { title: 'Other changes of meaning', columns, rows: others.map(rowOf) },
    {
      title: 'Not checked for changes',
      columns: ['Object', 'Reason'],
      rows: unknown.map(({ path, error }) => [path, error]),
    },
  ];
  const resultWithoutAction = unknown.length > 0 ? 'incomplete' : 'passed';
  return {
    result: urgent.length > 0 ? 'different' : resultWithoutAction,
    tables: tables.filter(({ rows }) => rows.length > 0).map((table) => ({ ...table, omitted: 0 })),
  };
}
