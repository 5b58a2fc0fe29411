import { isNameOf } from '@coffer/kernel/printed-name';
import type { Client, Row } from './access-api.ts';

const UNUSED_MS = 30 * 86_400_000;

/** Whether no use is recorded in the 30 days before the report. Groups and agents have no stored tokens to tell by. */
export const isUnused = ({ type, last_used: time }: Client, reportTime: string): boolean =>
  time === undefined ? type !== 'group' && type !== 'agent' : Date.parse(reportTime) - Date.parse(time) >= UNUSED_MS;

/** Whether the filter names the row's client or secret, or the row has each of its words. */
export function matches(row: Row & { readonly how?: string }, filter: string): boolean {
  const secret = row.path.replace(/\/(?:data|metadata)\//, '/');
  if (secret === filter.trim() || [row.name, row.login].some((name) => isNameOf(name, filter.trim()))) return true;
  const grants = row.grants.flatMap(({ policy, group, via }) => [policy, group, ...via]);
  const conditions = row.conditions.map(({ description }) => description);
  const cells = [row.type, row.name, row.login, row.namespace, row.path, row.how, row.capabilities, grants, conditions];
  const text = cells.flat().join(' ').toLowerCase();
  const words = filter.toLowerCase().split(' ');
  return words.every((word) => text.includes(word));
}
