import type { Access, Authorized } from '@coffer/core-api';
import type { Operation } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';

/** What a request asks for, with its own parameters and approvals. */
export function accessOf({ request, authorizations }: Run, operation: Operation): Access {
  const { namespace, path, data, wrapTtlSeconds } = request;
  return { namespace, path, operation, data, wrapTtlSeconds, authorizations };
}

/**
 * Authorizes a request again that has been under way for a while.
 *
 * @throws RequestError as `Authorizer.authorize`
 */
export function reauthorize(run: Run, { authorizer }: CoreServices, tx?: Transaction): Promise<Authorized> {
  return authorizer.authorize(run, accessOf(run, run.operation), tx);
}
