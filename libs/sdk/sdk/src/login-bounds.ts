import { hash } from 'node:crypto';
import { badRequest } from './errors.ts';
import type { LoginToRenew } from './login.ts';

/**
 * For `LoginAuth.internal.bounds`: a short digest of the settings that admitted a login, for a method that cannot check
 * the credential against them again.
 *
 * @param bounds JSON without secrets
 */
export const boundsDigest = (bounds: unknown): string =>
  hash('sha256', JSON.stringify(bounds), 'base64url').slice(0, 22);

/**
 * Rejects a login that waits for MFA if the settings that admitted it have changed. Issued tokens are not affected.
 *
 * @param bounds the present value of what the login passed to `boundsDigest`
 * @throws RequestError `bad-request`
 */
export function requireSameBounds(
  { internal, isWaiting }: Pick<LoginToRenew, 'internal' | 'isWaiting'>,
  bounds: unknown,
): void {
  if (isWaiting && internal?.bounds !== boundsDigest(bounds))
    throw badRequest('the role or the configuration has changed since the login: log in again');
}
