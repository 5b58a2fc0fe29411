import { jsonObjectIn } from '@coffer/kernel';
import { pathOf } from './forward.ts';
import type { Forwarded } from './forward.ts';
import type { LeaseCache } from './lease-cache.ts';

/** Paths that end tokens or leases, with the member that says which. A namespace may stand before each. */
const REVOCATIONS: readonly (readonly [RegExp, 'lease' | 'token' | 'token_accessor', string])[] = [
  [/(^|\/)auth\/token\/revoke(-orphan)?$/, 'token', 'token'],
  [/(^|\/)auth\/token\/revoke-accessor$/, 'token_accessor', 'accessor'],
  [/(^|\/)sys\/leases\/revoke$/, 'lease', 'lease_id'],
  [/(^|\/)sys\/revoke$/, 'lease', 'lease_id'],
];

/** Forgets what a request has just revoked through the agent: nobody is to get it again. */
export function evictRevoked({ method, url, body }: Forwarded, token: string, cache: Pick<LeaseCache, 'evict'>): void {
  if (method !== 'PUT' && method !== 'POST') return;
  const path = pathOf(url);
  if (/(^|\/)auth\/token\/revoke-self$/.test(path)) return cache.evict('token', token);
  const lease = /(?:^|\/)sys\/(?:leases\/)?revoke(?:-prefix|-force)?\/(.+)$/.exec(path)?.[1];
  if (lease !== undefined) return cache.evict('lease', lease);
  const found = REVOCATIONS.find(([pattern]) => pattern.test(path));
  if (!found) return;
  const [, kind, member] = found;
  const value = jsonObjectIn(body.toString('utf8'))?.[member];
  if (typeof value === 'string') cache.evict(kind, value);
}
