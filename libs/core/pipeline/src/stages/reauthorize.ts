import { Permit, withPermit } from '@coffer/core-authorizer';
import { IMPORT_RUN_HEADER, fenceImportRun } from '@coffer/core-records';
import type { Access, Authorized, Decision } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { BodyStream, Operation, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CallerRun, Run, ServingRun } from '../run.ts';
import { isRead } from '../runs-where.ts';
import { writerFor } from '../writer-for.ts';

/** What a request asks for, with its own parameters and approvals. */
export function accessOf({ request, authorizations, verifiedMfa }: Run, operation: Operation): Access {
  const { namespace, path, data, wrapTtlSeconds } = request;
  return { namespace, path, operation, data, wrapTtlSeconds, authorizations, verifiedMfa };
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
 * A token may be revoked while a write waits: it is validated again in the transaction that writes. What the handler
 * writes by itself is authorized by the permit that this gives to the request. Most reads write nothing, and skip this.
 * The run of an import may be superseded in the same way.
 *
 * @throws RequestError `invalid-token`; as `fenceImportRun`
 */
export async function revalidateWrite(run: ServingRun, transaction: Transaction): Promise<void> {
  const { token, receipt, request, services } = run;
  if (!token) return;
  // An import that has begun a change finishes it, as any request does.
  if (IMPORT_RUN_HEADER in request.headers && !run.permit?.used) await fenceImportRun(request, transaction);
  if (!mayWrite(run)) return;
  run.permit ??= new Permit(
    services.transactor,
    async (tx) => {
      await fenceImportRun(request, tx);
      return run.decision ? isStillAllowed(run, run.decision, tx) : services.tokens.stillGood(tx, token);
    },
    receipt && ((tx) => receipt.keep(tx)),
  );
  run.permit.writer = () => writerFor(run);
  if (await isTokenInvalid(run, transaction)) throw new RequestError('invalid-token');
}

/**
 * The same for a read that is declared to run on any node and has written all the same, or responds with a lease.
 *
 * @throws RequestError `invalid-token`
 */
export async function revalidateRead(
  run: ServingRun,
  transaction: Transaction,
  response: Response | undefined,
): Promise<void> {
  if (mayWrite(run) || !(transaction.dirty || run.outside || response?.secret)) return;
  if (await isTokenInvalid(run, transaction)) throw new RequestError('invalid-token');
}

/** Also a read may make a user and a lease, and a wrapped response is stored. */
function mayWrite({ declared, operation, request }: ServingRun): boolean {
  return !isRead(operation) || declared.runs === 'active' || request.wrapTtlSeconds !== undefined;
}

/** Whether the token of a request has expired or was revoked since. */
export async function isTokenInvalid({ token, services }: CallerRun, transaction: Transaction): Promise<boolean> {
  return token !== undefined && !(await services.tokens.stillGood(transaction, token));
}

/** Policies may have changed, too, or the entity of the token was disabled. */
async function isStillAllowed(run: CallerRun, then: Decision, tx: Transaction): Promise<boolean> {
  try {
    const { decision: now } = await reauthorize(run, tx);
    // The handler may have relied on `sudo` where the path does not require it.
    return now.sudo || now.root || !(then.sudo || then.root);
  } catch (error) {
    if (error instanceof RequestError && error.status === 403) return false;
    throw error;
  }
}

/** Runs work of the request's handler under the request's permit, if it needs one. */
export function permitted<T>({ permit }: ServingRun, work: () => T): T {
  return permit ? withPermit(permit, work) : work();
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
