import type { CoreRequestContext } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';

/**
 * Call it where the caller's rights are checked once, for something that goes on sending or writing without a token.
 *
 * @param what its name in the error, such as "a synced copy"
 * @throws RequestError `permission-denied` for a token for temporary access
 */
export function requireLastingAccess({ token }: Pick<CoreRequestContext, 'token'>, what: string): void {
  if (token?.temporaryGroupId === undefined) return;
  const reason = `${what} would outlast a token for temporary access`;
  throw new RequestError('permission-denied', `permission denied: ${reason}: use a login that has these rights`);
}
