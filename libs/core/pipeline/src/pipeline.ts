import { AssertionFailure, LogGate, currentSpan, traced, whenReady } from '@coffer/kernel';
import type { LogFields, MaybePromise, Secret } from '@coffer/kernel';
import type { BodyForm, Located } from '@coffer/core-api';
import { wellKnownPath } from '@coffer/core-mounts';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef, Request } from '@coffer/sdk';
import type { HaState } from '@coffer/storage';
import { classify, withStorageCondition } from './classify-error.ts';
import { ForwardPlaces } from './forward-places.ts';
import type { ForwardSlots } from './forward-slots.ts';
import { runLifecycle } from './lifecycle.ts';
import type { Outcome, Rendered } from './outcome.ts';
import { belongsElsewhere, isRetryable } from './retryable.ts';
import { redirectTo } from './redirect.ts';
import { render } from './render.ts';
import { FORWARD_SPAN_HEADER } from './request-observer.ts';
import type { RequestObserver } from './request-observer.ts';
import type { RequestsInFlight } from './requests-in-flight.ts';
import { newRun } from './run.ts';
import type { AtLeast, Run } from './run.ts';
import { isRead } from './runs-where.ts';
import { Sending, isUnanswered } from './sending.ts';
import { isOutcome } from './stage.ts';
import type { StageContext, Unanswered } from './stage.ts';
import { auditUncountedRejection } from './stages/early-rejection.ts';
import { isKnownAgain } from './stages/recall.stage.ts';
import { isKnown, openBodyBytesMax, saltedIdAtOnce, preauthorize } from './preauthorize.ts';
import type { LargeBodySender } from './preauthorize.ts';
import { WaitingRoom } from './waiting-room.ts';

/** Sends a request to the active node and brings its answer. */
export interface RequestForwarder {
  /** @throws ForwardFailure */
  forward(request: Request): Promise<Rendered>;
}

export interface PipelineDeps extends StageContext {
  readonly forwarder: RequestForwarder;
  /** Where it is left out, no request is forwarded again that may have taken effect. */
  readonly slots?: ForwardSlots | undefined;
  readonly inFlight: RequestsInFlight;
  readonly observer?: RequestObserver;
}

/** How long a request waits for a leader before 503, in milliseconds, within its own deadline. */
const LEADER_WAIT_MS_MAX = 10_000;

/**
 * Takes requests through the stages of `runLifecycle`. Immutable requests go through once, forwards; where leadership
 * moves meanwhile and nothing was written, through the whole way again.
 */
export class Pipeline {
  readonly #context: StageContext;
  readonly #forwarder: RequestForwarder;
  readonly #slots: ForwardSlots | undefined;
  readonly #observer: RequestObserver | undefined;
  readonly #inFlight: RequestsInFlight;
  readonly #waiting = new WaitingRoom();
  readonly #forwardPlaces: ForwardPlaces;
  readonly #logGate: LogGate;

  constructor({ forwarder, slots, inFlight, observer, ...context }: PipelineDeps) {
    this.#context = context;
    this.#observer = observer;
    this.#forwarder = forwarder;
    this.#slots = slots;
    this.#inFlight = inFlight;
    this.#forwardPlaces = new ForwardPlaces(context.clock);
    this.#logGate = new LogGate(context.clock);
  }

  /** Never rejects: every failure is an answer. */
  handle(request: Request): Promise<Rendered> {
    return this.#through(request, (passage) => this.#again(request, passage));
  }

  /**
   * A request that another node sent here because this one is active. Undefined: it is not, and nothing was done; the
   * sender looks for the active node again.
   */
  handleForwarded(request: Request): Promise<Rendered | undefined> {
    return this.#through(request, async (passage) => {
      try {
        if (passage.kind === 'forward' && passage.toPrimary) return await this.#forward(request, passage.toPrimary);
      } catch (error) {
        passage = { kind: 'failure', error };
      }
      const isUndone = passage.kind === 'forward' || isRetryable(passage.error);
      return isUndone ? undefined : this.#failed(request, passage);
    });
  }

  /** @param unanswered what is done where no stage answered */
  #through<T extends Rendered | undefined>(
    request: Request,
    unanswered: (passage: Unanswered) => T | Promise<T>,
  ): Promise<Rendered | T> {
    const serve = (): Promise<Rendered | T> => this.#serve(request, unanswered);
    return this.#observer?.around(request, serve) ?? serve();
  }

  async #serve<T extends Rendered | undefined>(
    request: Request,
    unanswered: (passage: Unanswered) => T | Promise<T>,
  ): Promise<Rendered | T> {
    const { clock } = this.#context;
    const begunMs = clock.monotonicMs();
    const run = newRun(request, clock.nowMs());
    const flight = this.#inFlight.add(request, run.nowMs);
    try {
      const passage = await runLifecycle(run, this.#context);
      const rendered = isOutcome(passage) ? await this.#render(request, passage) : await unanswered(passage);
      if (!rendered) return rendered;
      this.#observe(request, run, rendered.status, clock.monotonicMs() - begunMs);
      return withHeaders(run, rendered);
    } finally {
      this.#inFlight.remove(flight);
    }
  }

  #observe(request: Request, { operation, route, path }: AtLeast<Run>, status: number, tookMs: number): void {
    this.#observer?.answered({
      request,
      operation,
      mount: route?.mount.entry,
      pattern: path?.pattern,
      isLogin: path?.login === true,
      status,
      tookMs,
    });
  }

  /** Audits a request that was rejected before it reached the pipeline. Resolves also if no device works. */
  auditRejected(request: Request, error: RequestError): Promise<void> {
    return auditUncountedRejection(request, error, this.#context);
  }

  /** How a path wants the body of writes. */
  bodyForm(namespace: NamespaceRef, path: string): BodyForm {
    const { node } = this.#context;
    return (node.services()?.router ?? node.sealedRouter).bodyForm(namespace, path);
  }

  /** @param path below `/.well-known/`. @returns the one that it stands for. @throws RequestError */
  async wellKnown(path: string): Promise<string | undefined> {
    const services = this.#context.node.services();
    if (!services) throw new RequestError('sealed');
    const { router, barrier } = services;
    try {
      const known = await wellKnownPath(router, barrier, path);
      if (known !== undefined) return known;
      // A standby may not have heard of the place yet. One that is found is judged by the newest state on its way.
      await barrier.readBarrier();
      return await wellKnownPath(router, barrier, path);
    } catch (error) {
      throw errorOf({ kind: 'failure', error });
    }
  }

  /** Whether clients are to be asked for certificates. */
  get wantsClientCertificates(): boolean {
    return this.#context.node.services()?.router.wantsClientCertificates ?? false;
  }

  /** Whether the node knows no tokens at the moment: it is sealed, or not initialised. */
  get sealed(): boolean {
    return this.#context.node.services() === undefined;
  }

  /** Whether a token is good, as far as this node has heard. */
  isKnown(token: Secret<string>, remoteAddress: string): Promise<boolean> {
    return isKnown(this.#context.node.services(), token, remoteAddress);
  }

  /** See `preauthorize`. */
  preauthorize(sender: LargeBodySender): Promise<void> {
    return preauthorize(this.#context.node, sender);
  }

  /** See `openBodyBytesMax`. */
  openBodyBytesMax(target: Located): Promise<number | undefined> {
    return openBodyBytesMax(this.#context.node, target);
  }

  /** See `saltedIdAtOnce`. */
  saltedIdAtOnce(token: Secret<string>): string | undefined {
    return saltedIdAtOnce(this.#context, token);
  }

  /** What a write has brought about is told beside its answer, for reads that must see it. */
  #render(request: Request, outcome: Outcome): MaybePromise<Rendered> {
    const rendered = render(request, outcome);
    if (isRead(request.operation) || outcome.kind !== 'answered') return rendered;
    return whenReady(rendered, (response) => this.#withIndex(response));
  }

  #withIndex(rendered: Rendered): Rendered {
    const services = this.#context.node.services();
    if (!services) return rendered;
    const index = services.stateTokens.issue(services.barrier.appliedIndex());
    return { ...rendered, headers: { ...rendered.headers, 'x-vault-index': index } };
  }

  /**
   * What follows where no stage answered: another node, another try when a leader is known, or a failure that says why.
   */
  async #again(request: Request, first: Unanswered): Promise<Rendered> {
    const route = this.#context.node.services()?.router.route(request.namespace, request.path);
    const siteId = this.#context.node.replicationGate?.()?.siteId;
    const sending = new Sending(request, isKnownAgain(request, route) ? this.#slots : undefined, siteId);
    try {
      return await this.#untilAnswered(sending, first);
    } finally {
      sending.end();
    }
  }

  async #untilAnswered(sending: Sending, first: Unanswered): Promise<Rendered> {
    const { node, clock } = this.#context;
    const { noForwarding, deadlineMs, signal } = sending.request;
    const giveUpMs = Math.min(deadlineMs, clock.monotonicMs() + LEADER_WAIT_MS_MAX);
    for (let passage = first; ;) {
      const ha = node.ha();
      if (passage.kind === 'forward' && passage.toPrimary) {
        const { toPrimary } = passage;
        const address = toPrimary.primaryApiAddress();
        if (noForwarding && address) return redirectTo(address, sending.request);
        try {
          return await sending.send(address, (request) => this.#forward(request, toPrimary));
        } catch (error) {
          passage = { kind: 'failure', error };
        }
      } else if (belongsElsewhere(passage) && ha.role !== 'active') {
        if (noForwarding && ha.leader) return redirectTo(ha.leader.apiAddress, sending.request);
        try {
          if (!noForwarding) return await sending.send(ha.leader?.nodeId, (request) => this.#forward(request));
        } catch (error) {
          passage = { kind: 'failure', error };
        }
      }
      const isFinal = passage.kind === 'failure' && !isRetryable(passage.error) && !isUnanswered(passage.error);
      if (isFinal || sending.isSuspect || clock.monotonicMs() >= giveUpMs || signal.aborted)
        return this.#failed(
          sending.request,
          sending.lastWord(passage, node.ha().role === 'active' && !node.replicationGate?.()?.performance),
        );
      if (isCutOff(node.ha())) return this.#failed(sending.request, sending.lastWord(cutOff(), false));
      try {
        if (!hasMoved(passage, ha, node.ha())) await this.#untilHaChange(sending.request, giveUpMs);
      } catch (error) {
        passage = { kind: 'failure', error };
        continue;
      }
      const next = await runLifecycle(newRun(sending.request, clock.nowMs(), { isRepeated: true }), this.#context);
      if (isOutcome(next)) return this.#render(sending.request, next);
      passage = next;
    }
  }

  /** @throws ForwardFailure; RequestError for who may not wait any longer */
  #forward(request: Request, forwarder = this.#forwarder): Promise<Rendered> {
    const route = this.#context.node.services()?.router.route(request.namespace, request.path);
    const isLogin = route?.path?.login === true || route?.path?.delegatedLogin !== undefined;
    return traced('forward', () =>
      this.#forwardPlaces.run(request, isLogin, () => forwarder.forward(withSpanHeader(request))),
    );
  }

  /** @throws ForwardFailure `busy` */
  async #untilHaChange(request: Request, giveUpMs: number): Promise<void> {
    const { node, clock } = this.#context;
    this.#waiting.enter(request);
    try {
      await node.haChange(Math.max(1, Math.min(200, giveUpMs - clock.monotonicMs())));
    } finally {
      this.#waiting.leave(request);
    }
  }

  #failed(request: Request, passage: Unanswered): Rendered {
    const told = errorOf(passage);
    if (told.status >= 500 && told.code !== 'sealed') {
      const { log } = this.#context;
      const fields = { requestId: request.id, path: request.path, code: told.code, cause: told.cause };
      // What a client itself gave up, or is asked to try again, is no failure of this request: strangers would fill the
      // log with it. The cluster itself logs, once, that there is no leader.
      const isAskedAgain = told.code === 'standby' || told.code === 'gateway-timeout' || told.code === 'locked';
      if (request.signal.aborted) log.debug('request canceled by the client', fields);
      else if (['overloaded', 'unavailable', 'insufficient-storage'].includes(told.code))
        this.#logRejection(request, told, fields);
      else if (isAskedAgain) log.debug('request temporarily rejected', fields);
      // `mistake` is an invalid request that has status 500 only because it has in Vault.
      else if (told.code !== 'mistake' && this.#isNews(request, passage, told)) log.error('request failed', fields);
      else log.debug('request failed', fields);
    }
    return render(request, { kind: 'failed', error: withStorageCondition(told, this.#context.node) });
  }

  /** These come in bursts: one warning per code and mount type every ten seconds, and the rest at debug level. */
  #logRejection({ namespace, path }: Request, { code, message }: RequestError, fields: LogFields): void {
    const { log, node } = this.#context;
    const type = node.services()?.router.route(namespace, path)?.mount.entry.type ?? '';
    const level = this.#logGate.opens(`${code} ${type}`) ? 'warn' : 'debug';
    log[level]('request temporarily rejected', { ...fields, reason: message });
  }

  /** Anybody can fail again and again while a login's server or the audit is away: such lines would fill the disk. */
  #isNews({ namespace, path, token }: Request, passage: Unanswered, { code }: RequestError): boolean {
    const route = this.#context.node.services()?.router.route(namespace, path);
    const isUnauthenticated = token === undefined || (passage.kind === 'failure' && passage.isUnauthenticated);
    if (!isUnauthenticated && !route?.path?.unauthenticated) return true;
    return this.#logGate.opens(`${code} ${route?.mount.entry.type ?? ''}`);
  }
}

/** Those that stages add to whatever the answer is. */
function withHeaders({ headers }: Run, rendered: Rendered): Rendered {
  return headers ? { ...rendered, headers: { ...rendered.headers, ...headers } } : rendered;
}

function withSpanHeader(request: Request): Request {
  const span = currentSpan();
  return span ? { ...request, headers: { ...request.headers, [FORWARD_SPAN_HEADER]: span.traceparent } } : request;
}

const isCutOff = (ha: HaState): boolean => ha.role === 'standby' && ha.isCutOff === true;

/** For a request that has had no effect. */
function cutOff(): Unanswered {
  const text = 'this node cannot reach the leader, a quorum or its storage; try again, or try another node';
  return { kind: 'failure', error: new RequestError('standby', text, { retryAfterSeconds: 1 }) };
}

/** Whether the answer was lost because another node leads by now: then there is nothing to wait for. */
function hasMoved(passage: Unanswered, before: HaState, after: HaState): boolean {
  if (passage.kind !== 'failure' || !isUnanswered(passage.error)) return false;
  if (after.role === 'active') return true;
  return after.leader !== undefined && (before.role === 'active' || after.leader.nodeId !== before.leader?.nodeId);
}

/** What the client is told. @throws AssertionFailure where that is the failure: it ends the process */
function errorOf(passage: Unanswered): RequestError {
  if (passage.kind === 'forward')
    return new RequestError('standby', undefined, { retryAfterSeconds: 1, cause: passage.reason });
  if (passage.error instanceof AssertionFailure) throw passage.error;
  return classify(passage.error);
}
