import { isDeepStrictEqual } from 'node:util';
import type { ApiResponse } from '@coffer/api-client';
import type { Random } from '@coffer/kernel';
import type { TemplateSettings } from '../config/agent-config.ts';

export type LeaseTiming = Pick<TemplateSettings, 'staticIntervalSeconds' | 'renewalThreshold'>;

/** What is done with an answer after a while: its lease is renewed, or all of it is asked for anew. */
export interface Due {
  readonly what: 'renew' | 'ask';
  readonly delayMs: number;
}

/** Agents that started together do not ask together: up to so many parts of the delay, more or less. */
const SPREAD = 0.05;

/** After so much of a lease it is renewed: two more attempts fit into the rest. */
const RENEWED_AFTER = 1 / 3;

/**
 * When an answer is due again. A lease is renewed while it can be. What has no lease may have changed, and is looked at
 * every few minutes; passwords that the server rotates, certificates and SecretIDs say themselves how long they live.
 */
export function dueOf(answer: ApiResponse, settings: LeaseTiming, nowMs: number, random: Random): Due {
  const { auth, data } = answer;
  const leaseSeconds = auth?.lease_duration || (answer.lease_id ? (answer.lease_duration ?? 0) : 0);
  const spread = 1 - SPREAD + (random.below(1001) / 1000) * 2 * SPREAD;
  if (leaseSeconds > 0 && (auth ? auth.renewable : answer.renewable))
    return { what: 'renew', delayMs: leaseSeconds * 1000 * RENEWED_AFTER * spread };
  const staticMs = settings.staticIntervalSeconds * 1000 * spread;
  // One second more: the server has the new password by then. An operator may rotate it earlier.
  if (isOfStaticRole(answer)) return { what: 'ask', delayMs: Math.min((Number(data?.ttl) + 1) * 1000, staticMs) };
  const lifeSeconds = leaseSeconds || ownLife(data, nowMs);
  if (lifeSeconds === 0) return { what: 'ask', delayMs: staticMs };
  return { what: 'ask', delayMs: lifeSeconds * 1000 * Math.min(settings.renewalThreshold * spread, 1) };
}

/** Of a database, LDAP or AWS. Its `ttl` counts down to the scheduled rotation. */
export const isOfStaticRole = ({ data, lease_id, lease_duration }: ApiResponse): boolean =>
  !(lease_id || lease_duration) &&
  typeof data?.ttl === 'number' &&
  (data.rotation_period ?? data.rotation_schedule ?? (data.access_key && data.expiration)) !== undefined;

/** Whether only the countdown of a static role has changed, for which no program should be restarted. */
export const isSameRotation = (before: ApiResponse, after: ApiResponse): boolean =>
  isOfStaticRole(after) && isDeepStrictEqual({ ...before.data, ttl: 0 }, { ...after.data, ttl: 0 });

export const isCertificate = (data: ApiResponse['data']): boolean =>
  typeof data?.certificate === 'string' && typeof data.expiration === 'number';

function ownLife(data: ApiResponse['data'], nowMs: number): number {
  if (isCertificate(data)) return Math.max(Number(data?.expiration) - nowMs / 1000, 0);
  return typeof data?.secret_id === 'string' && typeof data.secret_id_ttl === 'number' ? data.secret_id_ttl : 0;
}
