import { RequestError } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { decide, isGrant, isVisible } from '@coffer/core-authorizer';
import type { Decision } from '@coffer/core-api';
import { AssertionFailure, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { isRouted } from '../run.ts';
import type { CallerRun } from '../run.ts';
import { leadToReason } from './explained-refusal.ts';
import { denyApprovalCheck } from './hold.stage.ts';
import { rejectIgnoredLimits } from './ignored-limits.ts';
import { unlessOpened } from './opened-path.stage.ts';
import { accessOf } from './reauthorize.ts';
import { contextFor } from '../serve/request-context.ts';
import { DENIED, whichWrite } from './which-write.ts';

/**
 * As `authorize`; only who may use the path hears what is wrong with the fields.
 *
 * @throws RequestError also `bad-request`
 */
export function authorizeCaller(run: CallerRun): MaybePromise<void> {
  return whenReady(unlessOpened(run, authorize), () => {
    // Where the operation is not there, that is what is wrong.
    if (run.fieldError && run.declared) throw run.fieldError;
    if (run.ignoredLimits) return rejectIgnoredLimits(run, run.ignoredLimits).then(() => denyApprovalCheck(run));
    return denyApprovalCheck(run);
  });
}

/**
 * Tells `create` from `update`, then asks the caller's rules. A path that is not there is judged, too: only who may go
 * there learns that it is missing.
 *
 * @throws RequestError `permission-denied`
 */
export function authorize(run: CallerRun): MaybePromise<void> {
  if (run.path?.unauthenticated) return;
  return run.path?.storedPaths ? authorizeWithStoredPaths(run) : authorizeByRules(run);
}

async function authorizeWithStoredPaths(run: CallerRun): Promise<void> {
  // The lookup can only restrict. So it is spared for a request that is denied anyway, and for a root token.
  await authorizeByRules(run);
  if (run.decision && isGrant(run.decision) && run.decision.root) return;
  run.storedPaths = await run.services.authorizer.storedPathsOf(accessOf(run, run.operation), undefined, run.principal);
  await authorizeByRules(run);
}

function authorizeByRules(run: CallerRun): MaybePromise<void> {
  const either = judgedAsEither(run);
  if (either) {
    settle(run, either);
    return;
  }
  return whenReady(operationOf(run), (operation) => authorizeAs(run, operation));
}

function authorizeAs(run: CallerRun, operation: Operation): void {
  run.operation = operation;
  if (operation === 'help' && !mayBeHelped(run)) throw denied(run);
  const isUnknownWrite = run.fieldError && operation === 'update' && run.path?.exists;
  settle(run, isUnknownWrite ? judgeUnknownWrite(run) : judge(run, operation));
}

/** Where nobody can tell whether the thing exists, either right is enough to hear what is wrong. */
function judgeUnknownWrite(run: CallerRun): Decision {
  const decision = judge(run, 'update');
  return isGrant(decision) ? decision : judge(run, 'create');
}

function judge(run: CallerRun, operation: Operation): Decision {
  if (!run.principal) throw denied(run);
  return decide(run.principal, accessOf(run, operation), run.route);
}

/** @throws RequestError `permission-denied` */
function settle(run: CallerRun, decision: Decision): void {
  run.decision = decision;
  if (!isGrant(decision)) throw denied(run);
}

/**
 * What the rules say of a write that they grant whether or not the thing exists. Nobody looks for it then, unless audit
 * devices write down which of the two it was.
 */
function judgedAsEither(run: CallerRun): Decision | undefined {
  const { request, path, principal, services } = run;
  if (request.operation !== 'update' || !path?.exists || !principal || services.audit.enabled) return undefined;
  const decision = judge(run, 'update');
  return isGrant(decision) && decision.onlyAs === undefined ? decision : undefined;
}

/** The refusal of a request by the caller's rules. */
function denied(run: CallerRun): RequestError {
  leadToReason(run);
  return new RequestError('permission-denied', DENIED);
}

/**
 * Help is for who may go anywhere in a mount: it would tell others what is mounted. Those of the core are everywhere.
 * Vault helps anybody with a token.
 */
function mayBeHelped({ route, request, principal }: CallerRun): boolean {
  return (
    route?.mount.partOfCore === true || isVisible(principal, request.namespace, route?.mount.prefix ?? request.path)
  );
}

/** `create` or `update`, where the path tells them apart. */
function operationOf(run: CallerRun): MaybePromise<Operation> {
  const { operation } = run.request;
  if (operation !== 'update' || !isRouted(run) || !run.path.exists) return operation;
  return run.services.transactor
    .run((transaction) => whichWrite(run, contextFor(run, transaction, [])))
    .catch((error: unknown) => {
      if (error instanceof AssertionFailure) throw error;
      // An engine's error is only for a caller who may write.
      const decision = judgeUnknownWrite(run);
      if (!isGrant(decision)) settle(run, decision);
      throw error;
    });
}
