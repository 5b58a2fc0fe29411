import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Former, Route } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { Answered } from '../outcome.ts';
import type { Run } from '../run.ts';
import { isRead } from '../runs-where.ts';
import type { StageContext } from '../stage.ts';
import type { Step } from '../step.ts';
import { auditAnswer } from './audit-answer.stage.ts';
import { auditRequest, auditResponse } from './audit.stage.ts';

/**
 * Looks whether the request was done already: it may be sent again where its answer was lost. A standby that does so
 * gets the answer at once, since the token may have ended with the request. Of a client's own try, token and rules are
 * judged anew.
 *
 * @throws RequestError `in-doubt` for a request that has begun to take effect, `bad-request`
 */
export function recall(run: Run, services: CoreServices, context: StageContext): MaybePromise<Step> {
  const { request, route } = run;
  const { slot } = request;
  const key = keyOf(run);
  if (slot === undefined && key === undefined) return undefined;
  if (!isKnownAgain(request, route) || context.node.ha().role !== 'active') return undefined;
  return whenReady(services.receipts.open(request, key), (receipt) => {
    if (!receipt) return undefined;
    run.receipt = receipt;
    // Behind a key the answer may be that of an earlier try, when the token was still good.
    const isOwnTry = slot?.again && key === undefined;
    return receipt.former && isOwnTry ? answerAgain(run, services, receipt.former, context) : undefined;
  });
}

/**
 * By what the client knows its write. Logins have none: whoever knew the key would get the token of somebody else, and
 * would show no password or certificate for it.
 */
function keyOf({ request, path }: Run): unknown {
  if (request.token === undefined || path?.unauthenticated || isRead(request.operation)) return undefined;
  return request.headers['idempotency-key'];
}

/**
 * Whether the store would tell that the request was done, and all of it can be sent again: what was read of a body that
 * came piece by piece is gone.
 */
export function isKnownAgain(request: Request, route: Route | undefined): boolean {
  return route !== undefined && !route.mount.builtIn?.changesNodes && !request.bodyStream;
}

async function answerAgain(run: Run, services: CoreServices, former: Former, context: StageContext): Promise<Step> {
  const { token } = run.request;
  const entry = token && (await services.tokens.lookup(token));
  if (entry) run.token = entry;
  await auditRequest(run, services);
  if (former.kind === 'unknown')
    await auditResponse(run, services, { kind: 'failed', error: new RequestError('in-doubt') }, context.clock.nowMs());
  const outcome = asBefore(former);
  // What it made is taken back if no device takes the answer: it was made then.
  const atMs = former.kind === 'answered' ? former.atMs : run.nowMs;
  return auditAnswer({ ...run, nowMs: atMs, outcome }, context);
}

/** @throws RequestError `in-doubt` */
export function asBefore(former: Former): Answered {
  if (former.kind === 'unknown') throw new RequestError('in-doubt');
  return former.answer as Answered;
}

/** Notes what a request is answered, in the transaction by which it takes effect. */
export function keepAnswer({ receipt }: Run, transaction: Transaction, outcome: Answered): void {
  if (!receipt || !transaction.dirty) return;
  const { response } = outcome;
  const body = response?.raw?.body;
  const isText = body === undefined || typeof body === 'string';
  receipt.keep(transaction, isText && !response?.afterCommit ? outcome : undefined);
}
