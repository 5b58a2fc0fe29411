import { ForwardFailure } from '@coffer/core-pipeline';
import type { PerformanceSecondary, Rendered } from '@coffer/core-pipeline';
import { decodeAnswer, encodeRequest } from '@coffer/gateway';
import { sleep, within } from '@coffer/kernel';
import { Conditions, ReplicationError, SILENCE_MS_MAX, Staleness } from '@coffer/replication';
import { enabledSite, performanceOf } from '@coffer/replication';
import type { ForwardCall, ForwardReply, Records, Site } from '@coffer/replication';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { ReplicationDeps } from './replication-deps.ts';

/** The kind of `ForwardCall` that carries a client's request. */
export const REQUEST_CALL = 'request';

/** Requests wait this long for a primary that changes its leader. Later ones fail at once. */
const RECONNECT_MS = 1000;
/** How long a request whose response was lost is sent again. */
const RESEND_MS_MAX = 10_000;
const RESEND_PAUSE_MS = 200;
/** The primary gives a request up first, so that its response still arrives. */
const RESPONSE_SLACK_MS = 1000;

const isWrite = ({ operation }: Request): boolean => ['create', 'update', 'patch', 'delete'].includes(operation);

const unavailable = (text: string): RequestError => new RequestError('unavailable', text, { retryAfterSeconds: 1 });

/** A node's part in a performance secondary. See `PerformanceSecondary`. */
export class ServingSecondary implements PerformanceSecondary {
  readonly staleness: Staleness;
  readonly #deps: Pick<ReplicationDeps, 'clock' | 'meter'>;
  readonly #records: () => Records;
  readonly #leader: () => Site | undefined;
  readonly #changed: Conditions;

  constructor(deps: Pick<ReplicationDeps, 'clock' | 'meter'>, records: () => Records, leader: () => Site | undefined) {
    this.staleness = new Staleness(deps.clock);
    this.#deps = deps;
    this.#records = records;
    this.#leader = leader;
    this.#changed = new Conditions(deps.clock);
  }

  recordsChanged(): void {
    this.staleness.observe(this.#records());
    this.#changed.notify();
  }

  notServingReason(): string | undefined {
    return this.staleness.notServingReason(this.#records(), this.#leader()?.replica);
  }

  wal(): number {
    return this.#records().position?.wal ?? 0;
  }

  isDisconnected(): boolean {
    const leader = this.#leader();
    if (!leader?.replica) return leader !== undefined;
    const { unreachableSinceMs = Infinity, contact, phase } = leader.replica;
    // Where packets are dropped, a pull fails only after a timeout for each address.
    const silentSinceMs = contact && phase === 'streaming' ? contact.heardMs + SILENCE_MS_MAX : Infinity;
    return this.#deps.clock.monotonicMs() - Math.min(unreachableSinceMs, silentSinceMs) >= RECONNECT_MS;
  }

  servesLogins(mountPath: string): boolean {
    return performanceOf(this.#records())?.localLogins.includes(mountPath) ?? false;
  }

  primaryApiAddress(): string | undefined {
    return enabledSite(this.#records())?.primary?.apiAddress;
  }

  catchUp(): Promise<boolean> {
    const begunMs = this.#deps.clock.nowMs();
    const isCurrent = (): boolean => (this.#records().position?.freshness?.sinceMs ?? 0) >= begunMs;
    return this.#changed.until(isCurrent, this.isDisconnected() ? 0 : SILENCE_MS_MAX);
  }

  async forward(request: Request): Promise<Rendered> {
    const { payload, wal } = await this.#sendOnce(request);
    this.#deps.meter.count('replication.performance.forwarded');
    const response = decodeAnswer(payload);
    if (response.status >= 400 || (await this.#isVisible(wal)) || !isWrite(request)) return response;
    throw new RequestError('in-doubt', 'the primary has served the request, but this secondary has not applied it yet');
  }

  /** Passes on a call of a core part to the active node. @throws RequestError `standby` */
  async relay(call: ForwardCall): Promise<void> {
    try {
      await this.#call(call, NEVER_ABORTED, SILENCE_MS_MAX);
    } catch (cause) {
      if (!(cause instanceof ReplicationError || cause instanceof RequestError)) throw cause;
      throw new RequestError('standby', cause.message, { cause });
    }
  }

  /** Whether no later request to this site can see a state before a WAL number. */
  async #isVisible(wal: number): Promise<boolean> {
    const replica = this.#leader()?.replica;
    const forwardsAll = (): boolean => this.notServingReason() !== undefined;
    // In other phases, a reply that is on its way may let the site serve again without this write.
    if (forwardsAll() && (replica?.phase === 'snapshot' || replica?.phase === 'diverged')) return true;
    return (await this.#changed.until(() => this.wal() >= wal, SILENCE_MS_MAX)) || forwardsAll();
  }

  /** The request takes effect at most once: it is sent again only with a slot, by which the primary knows it. */
  async #sendOnce(first: Request): Promise<ForwardReply> {
    const { clock } = this.#deps;
    let [request, losses, giveUpMs] = [first, 0, clock.monotonicMs() + RESEND_MS_MAX];
    for (;;) {
      const nowMs = clock.monotonicMs();
      try {
        const call = { kind: REQUEST_CALL, payload: encodeRequest(request, nowMs) };
        return await this.#call(call, request.signal, request.deadlineMs - nowMs + RESPONSE_SLACK_MS);
      } catch (cause) {
        if (!(cause instanceof ReplicationError)) throw cause;
        const { slot } = request;
        if (cause.code !== 'interrupted' && !slot?.again) throw this.#notSent(cause);
        if (cause.code === 'interrupted' && ++losses === 1) giveUpMs = clock.monotonicMs() + RESEND_MS_MAX;
        // Two leaders that were lost with this request may have been stopped by it.
        if (!slot || losses > 1 || clock.monotonicMs() >= Math.min(giveUpMs, request.deadlineMs))
          throw new ForwardFailure('interrupted', 'no response of the primary was received', { cause });
        request = { ...request, slot: { ...slot, again: true } };
      }
      await sleep(clock, RESEND_PAUSE_MS);
    }
  }

  #notSent(cause: ReplicationError): Error {
    if (cause.code === 'rejected') return unavailable(`the primary rejects this secondary: ${cause.message}`);
    if (!this.isDisconnected()) return new ForwardFailure('unsent', cause.message, { cause });
    const reason = this.notServingReason() ?? 'the request needs it';
    return unavailable(
      `this performance secondary cannot reach the primary, and ${reason} (condition: replication-lagging)`,
    );
  }

  async #call(call: ForwardCall, client: AbortSignal, withinMs: number): Promise<ForwardReply> {
    const replica = this.#leader()?.replica;
    if (!replica || this.isDisconnected()) throw new ReplicationError('unreachable', 'cannot reach the primary');
    return within(this.#deps.clock, withinMs, new RequestError('gateway-timeout'), (late) =>
      replica.forward(call, client === NEVER_ABORTED ? late : AbortSignal.any([client, late])),
    );
  }
}
