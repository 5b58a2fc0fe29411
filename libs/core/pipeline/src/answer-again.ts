import { isPromise, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Asking } from '@coffer/core-api';
import type { KeptAnswer, Question } from './kept-answers.ts';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { Rendered } from './outcome.ts';
import type { RequestObserver } from './request-observer.ts';
import type { StageContext } from './stage.ts';
import { auditAgain } from './stages/audit.stage.ts';
import { toActiveNode } from './stages/forward.stage.ts';

/** A request that may have been answered before. */
export interface AskedAgain {
  readonly question: Question;
  readonly connection: Asking['connection'];
  /** Makes the id of the request. */
  readonly newId: () => string;
  /** No other than this one will do; left out: any will. */
  readonly only?: KeptAnswer;
}

/** An answer that was given again, or may be from now on. */
export interface GivenAgain extends Rendered {
  readonly kept: KeptAnswer;
  /**
   * Nothing but counting was done for this one time. So it may be given without asking here, while its basis holds and
   * the node `hasNewest`.
   */
  readonly isFree: boolean;
  /** It is free, or would be without audit devices: see `Pipeline.findFree`. */
  readonly isFreeOnceRecorded: boolean;
}

/**
 * The answer that the same question had, where it would be the same if it was made now. As on the whole way, the node
 * makes sure that it has the newest state, limits of requests count it, and audit devices record it.
 *
 * @returns undefined where the request has to go the whole way; nothing was done then
 * @throws RequestError `audit-failed`
 */
export function answerAgain(
  asked: AskedAgain,
  context: StageContext,
  observer: RequestObserver | undefined,
): MaybePromise<GivenAgain | undefined> {
  const services = context.node.services();
  const kept = services && find(asked, services, context);
  if (!kept) return undefined;
  const begunMs = context.clock.monotonicMs();
  const answer = (still: KeptAnswer | undefined): MaybePromise<GivenAgain | undefined> =>
    still &&
    whenReady(services.stages['rate-limit']?.(still.run), (verdict) => {
      // One that is refused here is refused again, and is told only then.
      if (verdict?.refusal ?? verdict?.headers) return undefined;
      return give(still, { asked, services, isCounted: verdict !== undefined, begunMs }, context, observer);
    });
  const state = newestState(services);
  if (!isPromise(state)) return answer(state ? kept : undefined);
  // What came meanwhile may have changed what was kept, or sealed the node.
  return state.then((isNewest) =>
    answer(isNewest && context.node.services() === services ? find(asked, services, context) : undefined),
  );
}

/**
 * Whether this node has all that was acknowledged anywhere before, so that it may give answers again whose basis holds
 * then.
 */
export function hasNewest({ node }: StageContext): MaybePromise<boolean> {
  const services = node.services();
  if (!services) return false;
  if (services.answers.isAlone) return true;
  // The time is what a standby may lose of all that it needs to answer for sure.
  const mayAnswer = (): boolean =>
    services === node.services() &&
    serves(services, node) &&
    (node.ha().role === 'active' || node.knowsTime?.() !== false);
  return mayAnswer() && whenReady(newestState(services), (isNewest) => isNewest && mayAnswer());
}

function serves({ barrier }: CoreServices, node: NodeStatus): boolean {
  const ha = node.ha();
  // Without a leader nobody knows the newest state: the whole way waits for one, and no request waits twice.
  return !barrier.sealed && !node.replacing?.() && (ha.role === 'active' || ha.leader !== undefined);
}

function find({ question, only }: AskedAgain, services: CoreServices, context: StageContext): KeptAnswer | undefined {
  if (!serves(services, context.node)) return undefined;
  const kept = services.answers.find(question);
  // A standby may have lost what it needs to answer for sure, such as the time.
  return !kept || (only && kept !== only) || toActiveNode(kept.run, context) ? undefined : kept;
}

/** Whether this node has all that was acknowledged before. Where it cannot tell, the whole way says why. */
export function newestState({ barrier }: CoreServices): MaybePromise<boolean> {
  try {
    const ready = barrier.readBarrier();
    if (!isPromise(ready)) return true;
    return ready.then(
      () => true,
      () => false,
    );
  } catch {
    return false;
  }
}

/** @param isCounted by a limit of requests */
export function freedomOf(
  { audit }: CoreServices,
  isCounted: boolean | undefined,
  observer: RequestObserver | undefined,
): Pick<GivenAgain, 'isFree' | 'isFreeOnceRecorded'> {
  const isFreeOnceRecorded = !isCounted && !observer?.hearsEach;
  return { isFree: isFreeOnceRecorded && !audit.enabled, isFreeOnceRecorded };
}

interface Giving {
  readonly asked: AskedAgain;
  readonly services: CoreServices;
  /** By a limit of requests. */
  readonly isCounted: boolean;
  readonly begunMs: number;
}

function give(
  kept: KeptAnswer,
  { asked, services, isCounted, begunMs }: Giving,
  { clock }: StageContext,
  observer: RequestObserver | undefined,
): MaybePromise<GivenAgain> {
  const { newId } = asked;
  const { run, rendered, rest } = kept;
  const { isFree, isFreeOnceRecorded } = freedomOf(services, isCounted, observer);
  const id = newId();
  const connection = { ...run.request.connection, ...asked.connection };
  const request = { ...run.request, id, connection };
  const done = (): GivenAgain => {
    observer?.answered({
      request,
      operation: run.operation,
      mount: run.route?.mount.entry,
      pattern: run.path?.pattern,
      isLogin: false,
      status: rendered.status,
      tookMs: clock.monotonicMs() - begunMs,
    });
    return { ...rendered, body: `{"request_id":"${id}"${rest}`, kept, isFree, isFreeOnceRecorded };
  };
  if (!services.audit.enabled) return done();
  return whenReady(auditAgain(kept, services, { id, connection: asked.connection, atMs: clock.nowMs() }), done);
}
