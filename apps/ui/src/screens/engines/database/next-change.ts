import { nowMs } from '../../../clock.ts';
import { lasts, moment } from '../../../words/time.ts';

/** `database/static-roles/NAME`. */
export interface StaticRole {
  readonly username: string;
  /** In seconds. */
  readonly rotation_period?: number;
  /** As in cron, and in UTC, in the place of a period. */
  readonly rotation_schedule?: string;
  /** Missing where the password was never changed. */
  readonly last_vault_rotation?: string;
}

/** When a password changes by itself. */
export function nextChange(role: StaticRole): string {
  if (role.rotation_schedule !== undefined) return `on schedule “${role.rotation_schedule}”, UTC`;
  const periodSeconds = role.rotation_period ?? 0;
  if (role.last_vault_rotation === undefined) return `every ${lasts(periodSeconds)}`;
  const atMs = new Date(role.last_vault_rotation).getTime() + periodSeconds * 1000;
  return atMs <= nowMs() ? 'due' : `in ${lasts((atMs - nowMs()) / 1000)}, ${moment(atMs)}`;
}
