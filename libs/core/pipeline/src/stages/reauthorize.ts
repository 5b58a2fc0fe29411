import type { Access, Authorized } from '@coffer/core-api';
import type { BodyStream, Operation } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CallerRun, Run } from '../run.ts';

/** What a request asks for, with its own parameters and approvals. */
export function accessOf({ request, authorizations, verifiedMfa, storedPaths }: Run, operation: Operation): Access {
  const { namespace, path, data, wrapTtlSeconds } = request;
  return { namespace, path, operation, data, wrapTtlSeconds, authorizations, verifiedMfa, storedPaths };
}

/**
 * Authorizes a request again that has been under way for a while.
 *
 * @throws RequestError as `Authorizer.authorize`
 */
export function reauthorize(run: CallerRun, tx?: Transaction): Promise<Authorized> {
  return run.services.authorizer.authorize(run, accessOf(run, run.operation), tx);
}

/**
 * A body that comes in while it is read, for as long as its client likes. Its sender is authorized again at its end,
 * before anything is done with the whole of it: the token may have been revoked since.
 */
export function reauthorizedAtEnd(run: CallerRun, body: BodyStream): BodyStream {
  return {
    get begun() {
      return body.begun;
    },
    async *[Symbol.asyncIterator]() {
      yield* body;
      if (run.decision) await reauthorize(run);
    },
  };
}
