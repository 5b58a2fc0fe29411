import { DATA_FORMAT_RECORD, encodeJson, formatAllows } from '@coffer/core-records';
import { SerialQueue, sleep } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { inBucketDeliveries } from './bucket-deliveries.ts';
import { RUN_ID_LENGTH } from './compaction.ts';
import { encodePart, inDeliveries } from './delivery.ts';
import type { Delivery, RunPart } from './delivery.ts';
import type { UsageDeps } from './deps.ts';
import { CLOCK_TOLERANCE_MS, LEDGER_RECORD, ROUND_RECORD } from './ledger.ts';
import type { Checkpoint, Gap } from './ledger.ts';
import { PendingUses } from './pending-uses.ts';
import type { Addition } from './pending-uses.ts';
import { readRound } from './tally-store.ts';

/** The call by which a node hands its counts to the active node. */
export const DELIVERY_CALL = 'usage/deliver';
/** A crash loses the requests of this time. */
export const FLUSH_MS = 5 * 60_000;
/** An idle node stores its checkpoint too, since the gap of a crash or a restore begins at the last one. */
const IDLE_FLUSH_MS = 60 * 60_000;
const RETRY_MS = 10_000;
/** How long the first requests, or the sealing, wait for the active node. */
const WAIT_MS_MAX = 2000;
/** How long a node that is about to leave service holds back requests. It then assumes that it stays. */
const SUSPENSION_MS_MAX = 5000;
const SUSPENSION_CHECK_MS = 20;
const LAST_RETRIES = 3;
const LAST_RETRY_MS = 100;
/** Buckets are slow to write, and a node's last flush has little time. So a node holds few rows in data format 8. */
const BUCKET_ROWS_MAX = 8192;

/** Errors while there is no active node. The counts are kept meanwhile. */
const NO_ACTIVE_NODE: ReadonlySet<string> = new Set(['standby', 'not-active', 'sealed']);

/** Counts that have been taken from memory, and what is left to deliver of them. */
interface Outbox {
  readonly deliveries: (readonly RunPart[])[];
  readonly checkpoint: Checkpoint;
}

/** What one unsealed node has counted, and its way into storage. */
export class NodeSession {
  readonly id: string;
  pending = new PendingUses();
  readonly #deps: UsageDeps;
  readonly #turns = new SerialQueue();
  readonly #startMs: number;
  readonly #stopped = Promise.withResolvers<void>();
  readonly #cancels: CancelTimer[] = [];
  /** When `pending` began, by both clocks. */
  #since: { readonly wallMs: number; readonly monotonicMs: number };
  #outbox: Outbox | undefined;
  #state: 'new' | 'open' | 'suspended' | 'ending' | 'stopped' = 'new';
  /** Settles when the latest suspension is over. */
  #suspension = Promise.resolve();
  #suspendedUntilMs = 0;
  #opening: Promise<void> | undefined;
  /** The ledger lacks the session, or its response to a round. */
  #isDue = true;
  #hasWarned = false;

  constructor(deps: UsageDeps) {
    this.#deps = deps;
    this.id = deps.random.uuid();
    this.#startMs = deps.clock.nowMs();
    this.#since = { wallMs: this.#startMs, monotonicMs: deps.clock.monotonicMs() };
  }

  start(): void {
    const { barrier, clock } = this.#deps;
    const unsubscribe = barrier.subscribe(({ keys, everything }) => {
      const isCalled = everything === true || keys.includes(ROUND_RECORD) || keys.includes(DATA_FORMAT_RECORD);
      if (isCalled) this.#isDue = true;
      // A write of the ledger shows that there is an active node again.
      if (isCalled || (this.#isDue && keys.includes(LEDGER_RECORD))) queueMicrotask(() => void this.flushIfDue());
    });
    this.#cancels.push(
      unsubscribe,
      clock.every(RETRY_MS, () => void this.flushIfDue()),
    );
  }

  stop(): void {
    this.#state = 'stopped';
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.pending = new PendingUses();
    this.#outbox = undefined;
    this.#stopped.resolve();
  }

  /**
   * What a request must wait for, if anything. A crash is noticed only once the ledger has the session, and nothing
   * can be stored after its last checkpoint.
   *
   * @param hasWritten a 503 says that a request had no effect, so such a request only waits for another flush
   * @throws RequestError `sealed`; `standby` if its site was demoted meanwhile
   */
  admit(hasWritten = false): Promise<void> | undefined {
    if (this.#state === 'open') return undefined;
    if (hasWritten && this.#state !== 'new') return this.#leave();
    if (this.#state === 'suspended') return this.#admitAfterSuspension();
    if (this.#state !== 'new') return this.#stopped.promise.then(() => Promise.reject(new RequestError('sealed')));
    return (this.#opening ??= this.open());
  }

  /** Enters the session in the ledger, unless it is there. Never rejects, and waits only briefly. */
  async open(): Promise<void> {
    await this.#briefly(this.flushIfDue());
    if (this.#state === 'new') this.#state = 'open';
  }

  /** Before the node is sealed. Never rejects: if the counts are not stored in time, the ledger shows a gap. */
  end(): Promise<void> {
    if (this.#state === 'stopped') return Promise.resolve();
    this.#state = 'ending';
    return this.#leave();
  }

  /** As `end`, before the node is removed or its site demoted. The session opens again if the node stays. */
  suspend(): Promise<void> {
    const { clock, sites } = this.#deps;
    if (this.#state === 'ending' || this.#state === 'stopped' || sites.isPassive?.()) return Promise.resolve();
    this.#suspendedUntilMs = clock.monotonicMs() + SUSPENSION_MS_MAX;
    if (this.#state !== 'suspended') {
      this.#state = 'suspended';
      this.#suspension = this.#awaitResumption();
    }
    return this.#leave();
  }

  /** Ends a suspension early. */
  resume(): void {
    this.#suspendedUntilMs = 0;
  }

  /** Stores the counts with a last checkpoint. Never rejects, and waits only briefly. */
  #leave(): Promise<void> {
    return this.#briefly(this.#logged(() => this.#flushLast()));
  }

  async #awaitResumption(): Promise<void> {
    const { clock, sites } = this.#deps;
    do await sleep(clock, SUSPENSION_CHECK_MS);
    while (this.#state === 'suspended' && !sites.isPassive?.() && clock.monotonicMs() < this.#suspendedUntilMs);
    if (this.#state !== 'suspended') return;
    this.#state = 'new';
    this.#opening = undefined;
    this.#isDue = true;
  }

  async #admitAfterSuspension(): Promise<void> {
    await this.#suspension;
    // The request was let in while the site still served, and its count could no longer be stored.
    if (this.#deps.sites.isPassive?.()) throw new RequestError('standby', undefined, { retryAfterSeconds: 1 });
    await this.admit();
  }

  /** It serves no request, so its next checkpoint takes it out of the ledger. */
  get #isLeaving(): boolean {
    return this.#state === 'ending' || this.#state === 'suspended';
  }

  /** Never rejects: what fails is tried again. */
  flushIfDue(): Promise<void> {
    return this.#logged(async () => {
      if (this.#isLeaving) return;
      const { clock, sites } = this.#deps;
      const ageMs = clock.monotonicMs() - this.#since.monotonicMs;
      // The primary can tell the nodes of a secondary from lost ones only by hearing from them.
      const hasNews = !this.pending.isEmpty || sites.own().name !== undefined;
      const isFilling =
        this.pending.isFilling || (this.pending.rowCount > BUCKET_ROWS_MAX && (await this.#usesBuckets()));
      const isUrgent = this.#isDue || this.#outbox !== undefined || isFilling || this.#gaps().length > 0;
      if (isUrgent || ageMs >= (hasNews ? FLUSH_MS : IDLE_FLUSH_MS)) await this.#flush();
    });
  }

  /** Runs while no counts are on their way into storage. It gets those that are not stored, and their checkpoint. */
  withUnstored<T>(read: (additions: readonly Addition[], checkpoint: Checkpoint) => Promise<T>): Promise<T> {
    return this.#turns.take(async () => {
      const own = this.#checkpoint(await readRound(this.#deps.barrier));
      const gaps = [...(this.#outbox?.checkpoint.gaps ?? []), ...own.gaps];
      const additions = [...(this.#outbox?.deliveries.flat() ?? []), ...(await this.pending.additions())];
      return read(additions, { ...own, gaps });
    });
  }

  async #briefly(work: Promise<void>): Promise<void> {
    const timer = new AbortController();
    const timeout = sleep(this.#deps.clock, WAIT_MS_MAX, timer.signal);
    await Promise.race([work, timeout]);
    timer.abort();
  }

  async #logged(work: () => Promise<void>): Promise<void> {
    try {
      await this.#turns.take(async () => (this.#state === 'stopped' ? undefined : work()));
    } catch (error) {
      const isKnown = error instanceof RequestError || error instanceof StorageError;
      const isExpected = this.#state === 'stopped' || (isKnown && NO_ACTIVE_NODE.has(error.code));
      this.#deps.log[isExpected || this.#hasWarned ? 'debug' : 'warn']('failed to store the usage tallies', { error });
      this.#hasWarned ||= !isExpected;
    }
  }

  /** A node that has just stepped down may not know its successor yet. */
  async #flushLast(): Promise<void> {
    for (let retries = LAST_RETRIES; ; retries--)
      try {
        return await this.#flush();
      } catch (error) {
        if (retries === 0 || !(error instanceof RequestError) || error.code !== 'standby') throw error;
        await sleep(this.#deps.clock, LAST_RETRY_MS);
      }
  }

  async #flush(): Promise<void> {
    const { barrier, clock, random, sites } = this.#deps;
    if (sites.isPassive?.()) return;
    await this.#deliver();
    this.#isDue = false;
    const checkpoint = this.#checkpoint(await readRound(barrier));
    const taken = this.pending;
    this.pending = new PendingUses();
    this.#since = { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
    const deliveries = inDeliveries(await taken.additions(), random.base62(RUN_ID_LENGTH), taken.earliestMs);
    if (this.#state === 'stopped') return;
    this.#outbox = { deliveries, checkpoint };
    await this.#deliver();
  }

  async #deliver(): Promise<void> {
    const outbox = this.#outbox;
    while (outbox && this.#outbox === outbox) {
      const [parts = [], ...later] = outbox.deliveries;
      const isLast = later.length === 0;
      await this.#send(parts, isLast ? outbox.checkpoint : undefined);
      outbox.deliveries.shift();
      this.#hasWarned = false;
      if (isLast) this.#outbox = undefined;
    }
  }

  async #send(parts: readonly RunPart[], checkpoint: Checkpoint | undefined): Promise<void> {
    const { activeNode, clock } = this.#deps;
    const messages: Pick<Delivery, 'additions' | 'parts'>[] = (await this.#usesBuckets())
      ? (await inBucketDeliveries(parts)).map((additions) => ({ additions }))
      : [{ additions: [], parts: parts.map(encodePart) }];
    if (messages.length === 0) messages.push({ additions: [] });
    for (const message of messages) {
      const endsFlush = checkpoint !== undefined && message === messages.at(-1);
      const delivery: Delivery = { ...message, sentMs: clock.nowMs(), ...(endsFlush && { checkpoint }) };
      await activeNode.ask(DELIVERY_CALL, NEVER_ABORTED, encodeJson(delivery));
    }
  }

  async #usesBuckets(): Promise<boolean> {
    return !(await formatAllows(this.#deps.barrier, 'tallySegments'));
  }

  #checkpoint(round: number): Checkpoint {
    const { clock, otherNodes, sites } = this.#deps;
    const { id: siteId, name: siteName } = sites.own();
    const place = { nodeId: otherNodes.nodeId, siteId, siteName };
    const session = { id: this.id, ...place, startMs: this.#startMs, storedMs: clock.nowMs(), round };
    return { session, gaps: this.#gaps(), isLast: this.#isLeaving };
  }

  /** After a jump of the clock, requests have wrong times, and the days that it skipped have none. */
  #gaps(): readonly Gap[] {
    const { clock } = this.#deps;
    const { earliestMs, latestMs, hasOverflowed } = this.pending;
    const { wallMs, monotonicMs } = this.#since;
    const nowMs = clock.nowMs();
    const expectedMs = wallMs + Math.round(clock.monotonicMs() - monotonicMs);
    const deviationMs = Math.max(Math.abs(nowMs - expectedMs), wallMs - earliestMs, latestMs - nowMs);
    const period = { fromMs: Math.min(wallMs, nowMs), toMs: Math.max(nowMs, expectedMs) };
    if (deviationMs > CLOCK_TOLERANCE_MS) return [{ reason: 'clock', ...period }];
    return hasOverflowed ? [{ reason: 'overflow', ...period }] : [];
  }
}
