import { RequestError } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { TokenEntry } from '@coffer/core-api';

/** @throws RequestError `permission-denied` where a path let nobody in */
export function callerOf(context: RequestContext): TokenEntry {
  const { token } = coreContext(context);
  if (!token) throw new RequestError('permission-denied');
  return token;
}
