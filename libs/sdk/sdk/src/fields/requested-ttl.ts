import type { RequestContext } from '../context.ts';
import type { Response } from '../response.ts';
import { field } from './field.ts';

/** The `ttl` of a read that issues a leased credential. See `withRequestedTtl`. */
export const requestedTtlField = field.duration('TTL of the lease, if it is to be shorter than the usual one.');

/**
 * When the lease of such a read ends, for a credential that also expires by itself. A shared one keeps its own end,
 * since `defineSharedSecret` replaces the terms.
 */
export function requestedExpiryMs(
  terms: Parameters<RequestContext['leaseTerms']>[0],
  ttlSeconds: number | undefined,
  context: RequestContext,
): number {
  const usual = context.leaseTerms(terms);
  if (!ttlSeconds || ttlSeconds >= usual.ttlSeconds) return usual.expiresMs;
  return context.leaseTerms({ ...terms, ttlSeconds }).expiresMs;
}

/** Shortens the lease of a response to the TTL that its client asked for. A longer TTL only causes a warning. */
export function withRequestedTtl<R extends Pick<Response, 'secret'>>(
  response: R,
  ttlSeconds: number | undefined,
  context: RequestContext,
): R {
  const { secret } = response;
  if (!secret || !ttlSeconds) return response;
  const usualSeconds = context.leaseTerms(secret).ttlSeconds;
  if (ttlSeconds < usualSeconds) return { ...response, secret: { ...secret, ttlSeconds } };
  if (ttlSeconds > usualSeconds) context.warn(`ttl can only shorten the lease, which lasts ${String(usualSeconds)}s`);
  return response;
}
