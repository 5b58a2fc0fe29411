import { nowMs } from '../../../clock.ts';
import { lasts, moment } from '../../../words/time.ts';
import type { Data } from '@coffer/api-types';

/** `database/static-roles/NAME`. */
export type StaticRole = Pick<
  Data<'GET {database}/static-roles/{name}'>,
  'username' | 'rotation_period' | 'rotation_schedule' | 'last_vault_rotation'
>;

/** When a password changes by itself. */
export function nextChange(role: StaticRole): string {
  if (role.rotation_schedule !== undefined) return `on schedule “${role.rotation_schedule}”, UTC`;
  const periodSeconds = role.rotation_period ?? 0;
  if (role.last_vault_rotation === undefined) return `every ${lasts(periodSeconds)}`;
  const atMs = new Date(role.last_vault_rotation).getTime() + periodSeconds * 1000;
  return atMs <= nowMs() ? 'due' : `in ${lasts((atMs - nowMs()) / 1000)}, ${moment(atMs)}`;
}
