import type { GrantTerms, LeaseEnd } from '@coffer/sdk';
import { decideTtl } from './lease-ttl.ts';
import type { TtlDecision } from './lease-ttl.ts';
import type { LiveMount } from '@coffer/core-api';

export type WantedTerms = Pick<GrantTerms, 'ttlSeconds' | 'maxTtlSeconds'>;

/** When a lease is granted or renewed. Wall-clock milliseconds. */
export interface LeaseMoment {
  readonly issuedMs: number;
  readonly nowMs: number;
  /** What a renewal asks for. */
  readonly incrementSeconds?: number;
  /** What a lease that is renewed got last: it gets the same again where neither client nor engine says otherwise. */
  readonly grantedTtlSeconds?: number;
  /** When the batch token ends. No event marks that end, so its leases get the same one. 0: it never ends. */
  readonly batchTokenExpiresMs?: number;
}

/** How long a lease of a mount lives from now on: asked by engines beforehand, and by the lease manager. */
export function decideLease(mount: Pick<LiveMount, 'context'>, wanted: WantedTerms, moment: LeaseMoment): TtlDecision {
  const { system } = mount.context;
  const decided = decideTtl({
    defaultTtlSeconds: system.defaultLeaseTtlSeconds(),
    maxTtlSeconds: system.maxLeaseTtlSeconds(),
    wantedTtlSeconds: wanted.ttlSeconds || (moment.grantedTtlSeconds ?? 0),
    wantedMaxTtlSeconds: wanted.maxTtlSeconds ?? 0,
    incrementSeconds: moment.incrementSeconds ?? 0,
    issuedMs: moment.issuedMs,
    nowMs: moment.nowMs,
  });
  const { batchTokenExpiresMs = 0 } = moment;
  if (decided.ttlSeconds === undefined || batchTokenExpiresMs === 0) return decided;
  const leftSeconds = Math.max(0, Math.floor((batchTokenExpiresMs - moment.nowMs) / 1000));
  return { ...decided, ttlSeconds: Math.min(decided.ttlSeconds, leftSeconds) };
}

/** What `RequestContext.leaseTerms` answers. */
export function leaseEnd(mount: Pick<LiveMount, 'context'>, wanted: WantedTerms, moment: LeaseMoment): LeaseEnd {
  const { ttlSeconds = 0 } = decideLease(mount, wanted, moment);
  return { ttlSeconds, expiresMs: moment.nowMs + ttlSeconds * 1000 };
}
