/* Puts the status of sync into words. */
import type { Data } from '@coffer/api-types';
import type { Condition } from '../../conditions/use-conditions.ts';
import { count } from '../../words/time.ts';

type Page = Data<'GET sys/sync/destinations/{type}/{name}/associations'>;
export type Copy = Page['associated_secrets'][string];
export type Status = Pick<Page, 'paused_reason' | 'next'> & Readonly<{ copies: Copy[]; warnings: readonly string[] }>;

const LEVELS = ['bad', 'warn', 'good', 'idle'] as const;
export type Health = readonly [level: (typeof LEVELS)[number], text: string];

const STATUSES: Readonly<Record<string, Health>> = {
  SYNCED: ['good', 'Synced'],
  UNSYNCED: ['idle', 'Secret deleted'],
  PENDING: ['warn', 'Pending'],
  CLIENT_SIDE_ERROR: ['bad', 'Needs a fix'],
  EXTERNAL_SERVICE_ERROR: ['bad', 'Store unavailable'],
  INTERNAL_VAULT_ERROR: ['bad', 'Internal error'],
};

export const statusOf = (code: string): Health => STATUSES[code] ?? ['warn', 'Unknown'];
export const worstFirst = ([a]: Health, [b]: Health): number => LEVELS.indexOf(a) - LEVELS.indexOf(b);
export const secretOf = (copy: Copy): string => `${copy.mount}/${copy.secret_name}`;

/** Why sync as a whole is paused. The pause of one destination is already the error of its copies. */
export const pauseOf = ({ paused_reason: reason, copies }: Status): string =>
  copies.some((copy) => copy.last_error === reason) ? '' : reason;

/** @param status undefined if it could not be read @param conditions those of this destination */
export function healthOf(status: Status | undefined, conditions: readonly Condition[]): Health {
  const all = status?.copies.map((copy) => statusOf(copy.sync_status)).sort(worstFirst) ?? [];
  const failing = all.filter(([level]) => level === 'bad').length;
  const isComplete = status?.next === null && status.warnings.length === 0;
  const isReported = conditions.some(({ code, path }) => code === 'sync-failing' && path !== '');
  if (status && pauseOf(status)) return ['bad', 'Sync is paused'];
  if (!isComplete && (failing > 0 || isReported)) return ['bad', 'Failing'];
  if (failing > 0) return ['bad', `${String(failing)} of ${count(all.length, 'copy', 'copies')} failing`];
  if (!status || conditions.some(({ code }) => code === 'node-unreachable')) return ['warn', 'Unknown'];
  if (conditions.some(({ code }) => code === 'owner-lost-access')) return ['warn', 'Owner lost access'];
  return isComplete ? (all[0] ?? ['idle', 'No secrets yet']) : ['warn', 'Not fully checked'];
}

/** The time of a failing copy is that of its failure, so only synced copies count. */
export const lastSyncOf = (copies: readonly Copy[]): number =>
  copies.reduce((last, copy) => Math.max(last, copy.sync_status === 'SYNCED' ? Date.parse(copy.updated_at) : 0), 0);

/** Groups the errors that differ only in a time, such as the end of a pause, or in the name of the copy. */
export function causesOf(copies: readonly Copy[]): readonly (readonly Copy[])[] {
  const failed = copies.filter((copy) => copy.last_error !== '');
  const withoutTimes = (copy: Copy): string => copy.last_error.replaceAll(/\d[\d:.T-]*Z/g, '');
  const byText = Map.groupBy(failed, withoutTimes);
  const causeOf = (copy: Copy): string => {
    const error = withoutTimes(copy);
    // All copies share the error of a pause, which may name one of them.
    if (byText.get(error)?.length !== 1) return error;
    const words = error.replace(/^"[^"]*"/, '').split(/[\s/:"]/);
    return words.filter((word) => word && word !== copy.external_name).join();
  };
  return [...Map.groupBy(failed, causeOf).values()];
}

/** Where a destination sends, from its `connection_details`. */
export function targetOf(details: Readonly<Record<string, unknown>>): string {
  const join = (separator: string, ...parts: unknown[]): string => parts.filter(Boolean).join(separator);
  const github = details.organization_name ?? join('/', details.repository_owner, details.repository_name);
  const place = details.region ?? details.key_vault_uri ?? details.project_id ?? github;
  return join(' · ', place, details.environment_name, details.enterprise_url) || 'Default region or project';
}
