import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { Permit, withPermit } from '@coffer/core-api';
import type { Decision, TokenEntry } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';
import { isRead } from '../runs-where.ts';
import { reauthorize } from './reauthorize.ts';

/**
 * A token may end while a write waits: it is judged again in the transaction that writes. What the handler writes by
 * itself is judged by the permit that this gives to the request. Most reads write nothing, and cost nothing here.
 *
 * @throws RequestError `invalid-token`
 */
export function judgeToken(run: Run, services: CoreServices, transaction: Transaction): MaybePromise<void> {
  const { token, receipt } = run;
  if (!token || !mayWrite(run)) return;
  run.permit ??= new Permit(
    services.transactor,
    (tx) => (run.decision ? isStillAllowed(run, run.decision, services, tx) : services.tokens.stillGood(tx, token)),
    receipt && ((tx) => receipt.keep(tx)),
  );
  return refuseEnded(services, transaction, token);
}

/**
 * The same for a read that is declared to run on any node and has written all the same, or is answered with a lease.
 *
 * @throws RequestError `invalid-token`
 */
export function judgeRead(
  run: Run,
  services: CoreServices,
  transaction: Transaction,
  response: Response | undefined,
): MaybePromise<void> {
  const { token } = run;
  if (!token || mayWrite(run)) return;
  if (transaction.dirty || run.outside || response?.secret) return refuseEnded(services, transaction, token);
}

/** Also a read may make a user and a lease, and a wrapped answer is written down. */
function mayWrite({ declared, operation, request }: Run): boolean {
  return !isRead(operation) || declared?.runs === 'active' || request.wrapTtlSeconds !== undefined;
}

/** Whether the token of a request is good for nothing any more. */
export function hasEnded({ token }: Run, { tokens }: CoreServices, transaction: Transaction): MaybePromise<boolean> {
  return token !== undefined && whenReady(tokens.stillGood(transaction, token), (good) => !good);
}

function refuseEnded({ tokens }: CoreServices, transaction: Transaction, token: TokenEntry): MaybePromise<void> {
  return whenReady(tokens.stillGood(transaction, token), (good) => {
    if (!good) throw new RequestError('invalid-token');
  });
}

/** Policies may have changed, too, or the entity of the token was disabled. */
async function isStillAllowed(run: Run, then: Decision, services: CoreServices, tx: Transaction): Promise<boolean> {
  try {
    const { decision: now } = await reauthorize(run, services, tx);
    // The handler may have relied on `sudo` where the path does not require it.
    return now.sudo || now.root || !(then.sudo || then.root);
  } catch (error) {
    if (error instanceof RequestError && error.status === 403) return false;
    throw error;
  }
}

/** Runs work of the request's handler under the request's permit, if it needs one. */
export function permitted<T>({ permit }: Run, work: () => T): T {
  return permit ? withPermit(permit, work) : work();
}
