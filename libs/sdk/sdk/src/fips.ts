import { getFips } from 'node:crypto';
import { badRequest } from './errors.ts';

/** Whether this process takes OpenSSL's algorithms from a FIPS provider. */
export const isFipsMode = (): boolean => getFips() === 1;

/**
 * Call it before an algorithm that a FIPS provider disallows, or that would run outside the provider.
 *
 * @param remedy what the client can do instead
 * @throws RequestError `bad-request` in FIPS mode
 */
export function rejectInFipsMode(algorithm: string, remedy: string): void {
  if (isFipsMode()) throw badRequest(`${algorithm} is not available in FIPS mode: ${remedy}`);
}
