import type { Operation, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { MustWait, setWriter } from '@coffer/core-authorizer';
import { askEngine, withAllowedHeaders } from '@coffer/core-engine-host';
import { MountVisit } from '../mount-visit.ts';
import type { Answered } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { completeResponse } from '../serve/complete-response.ts';
import { mayChangeGrant, watchGrant } from '../serve/grant-watch.ts';
import { HeldWrite } from '../serve/held-write.ts';
import { removalWarnings } from '../serve/removal-warnings.ts';
import { watchLimits } from '../serve/omitted-limits.ts';
import { contextFor } from '../serve/request-context.ts';
import { noteKept } from './home.ts';
import { requireNamespaceExists } from './namespace.stage.ts';
import { untilStarted } from './start.stage.ts';
import { recheckCreateOrUpdate } from './which-write.ts';
import { answer, cubbyholeResponse, unwrapsByCubbyhole, wrapLate } from './wrap.stage.ts';
import { writerFor } from '../writer-for.ts';

/**
 * Runs the handler and what its response creates in one transaction: login token, lease, wrapping. A crash leaves all
 * or nothing; a conflict runs it again. A mount that is starting is waited for.
 *
 * @throws RequestError as the handler, and as `untilStarted`; StorageError `not-active` where the mount is changed
 * meanwhile
 */
export async function serve(run: ServingRun): Promise<Answered> {
  const { leadership, idempotency, reauthorization } = run;
  const { mount } = run.route;
  if (mount.starting) await untilStarted(mount, run.request, run.services);
  if (run.held) run.heldWrite = HeldWrite.of(run, run.held);
  // The mount knows of the request until all is written: it is not taken away or changed before.
  const visit = new MountVisit(mount.gate);
  try {
    if (mount.entry.external) await idempotency.beforePluginCall(run);
    const deletesGrant = run.request.operation === 'delete' && mayChangeGrant(run);
    if (run.declared.removes || deletesGrant) run.removalWarnings = await removalWarnings(run);
    const { outcome, hasWritten } = await commit(run, visit);
    run.isCommitted = true;
    reauthorization.afterCommit();
    await leadership.afterCommit(hasWritten);
    const counting = run.services.usage.recorder.served(run, run.content, hasWritten);
    if (counting) await counting;
    const work = outcome.response?.afterCommit;
    return work ? await afterCommit(run, outcome, work) : outcome;
  } finally {
    reauthorization.end();
    visit.leave();
  }
}

interface Committed {
  readonly outcome: Answered;
  readonly hasWritten: boolean;
}

/** The handler's transaction. External effects that it did not commit are undone. */
async function commit(run: ServingRun, visit: MountVisit): Promise<Committed> {
  const { leadership, idempotency, reauthorization, effects, decision } = run;
  let done: Answered | undefined;
  const attempt = async (transaction: Transaction): Promise<Committed> => {
    leadership.beforeHandler(transaction);
    // A request may end its own token, as `revoke-self` does: its work is done then, and nothing is left to be written.
    if (done && (await reauthorization.isTokenInvalid(transaction))) return { outcome: done, hasWritten: false };
    effects.beforeHandler();
    // An earlier attempt may have denied the write.
    run.decision = decision;
    await requireNamespaceExists(run, transaction);
    await reauthorization.beforeHandler(transaction);
    const outcome = await handle(run, transaction, visit.pass);
    if (reauthorization.hasWritten && !transaction.dirty) done = outcome;
    idempotency.beforeCommit(run, transaction, outcome);
    if (transaction.dirty) setWriter(transaction, writerFor(run));
    return { outcome, hasWritten: transaction.dirty };
  };
  let committed: Committed | undefined;
  try {
    while (!committed) {
      try {
        committed = await run.services.transactor.run(attempt);
      } catch (error) {
        if (!(error instanceof MustWait)) throw run.heldWrite?.explain(error) ?? error;
        // The credentials were right, and other logins of the name need not wait with this one.
        run.loginAttempt?.succeeded();
        await visit.awayFor(error.wait);
      }
    }
    return committed;
  } finally {
    effects.end(committed !== undefined);
  }
}

/** What the handler left to do once its batch was committed. Its response is wrapped as others are. */
async function afterCommit(
  run: ServingRun,
  outcome: Answered,
  work: NonNullable<Response['afterCommit']>,
): Promise<Answered> {
  run.afterCommit = true;
  const late = await run.reauthorization.guard(() => askEngine(run.route.mount, work));
  const warnings = [...outcome.warnings, ...(late?.warnings ?? [])];
  const { lease, warnings: returned = [] } = outcome.response ?? {};
  let response = late && lease ? { ...late, lease } : late;
  // Warnings that the handler has returned are a body, whatever the later work returns.
  if (returned.length > 0) response = { ...response, warnings: [...returned, ...(late?.warnings ?? [])] };
  return wrapLate(run, response, warnings);
}

const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);

/** A handler may always return its list of warnings. With nothing else, an empty one is no response. */
const isNothing = (response: Response | undefined): boolean =>
  response?.warnings?.length === 0 && Object.keys(response).length === 1;

async function handle(run: ServingRun, transaction: Transaction, pass: number | undefined): Promise<Answered> {
  const { declared, fields, reauthorization, effects, conditionalWrite, heldWrite } = run;
  const { mount } = run.route;
  const warnings: string[] = [];
  const context = contextFor(run, transaction, warnings);
  await recheckCreateOrUpdate(run, context);
  if (conditionalWrite && !reauthorization.hasWritten) await conditionalWrite.check(transaction);
  if (heldWrite && !reauthorization.hasWritten) await heldWrite.beforeWrite(transaction);
  const warnOfLimits = declared.resetsLimits && (await watchLimits(run, transaction, context));
  const followGrant = mayChangeGrant(run) && (await watchGrant(run, transaction));
  const unwrapping = unwrapsByCubbyhole(run);
  const handled = unwrapping
    ? await cubbyholeResponse(run, transaction, unwrapping)
    : await askEngine(mount, () => reauthorization.guard(() => declared.handler(mount.engine, fields, context)));
  await reauthorization.afterHandler(transaction, effects.hasStarted || handled?.secret !== undefined);
  if (heldWrite && !reauthorization.hasWritten) await heldWrite.afterWrite(transaction);
  if (heldWrite) warnings.push(...heldWrite.warnings);
  if (warnOfLimits) await warnOfLimits();
  if (followGrant) warnings.push(...(await followGrant()));
  noteKept(run, transaction);
  run.content = handled;
  const response = withAllowedHeaders(mount, isNothing(handled) ? undefined : handled, run.path);
  // On the active node a change waits for those who are within.
  if (transaction.epoch === undefined && pass !== undefined) mount.gate?.confirm(pass);
  effects.afterHandler(context.view);
  if (response?.warnings) warnings.push(...response.warnings);
  if (response || (run.dropsInput && WRITES.has(run.request.operation))) warnings.unshift(...run.warnings);
  if (run.removalWarnings) warnings.push(...run.removalWarnings);
  const isPlain = !response || (!response.login && !response.secret && run.request.wrapTtlSeconds === undefined);
  return isPlain ? answer(run, response, warnings) : completeResponse(run, transaction, response, warnings);
}
