import { sleep } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import { Acknowledgements } from './acknowledgements.ts';
import { checksumOf, copiedPages } from './checksum.ts';
import type { Verification } from './checksum.ts';
import { Conditions } from './conditions.ts';
import { awaitsConfirmation } from './confirmation.ts';
import { currentTimeline, indexOf, passedThrough } from './history.ts';
import { HEARTBEAT_MS } from './messages.ts';
import type {
  Capacity,
  Copy,
  ForwardCall,
  ForwardReply,
  PullReply,
  PullRequest,
  SecondaryInfo,
  SharedKeys,
} from './messages.ts';
import { performanceOf } from './performance.ts';
import type { SiteStore } from './ports.ts';
import { enabledSite, isSiteLocal } from './records.ts';
import type { Follower, Member, ReplicationSet, SiteRecord } from './records.ts';
import { ReplicationError, isDamage, rejected } from './replication-error.ts';
import { requireNoHold } from './restore-hold.ts';
import { addressesOf, isSamePlace, ownAddresses } from './site-context.ts';
import type { SiteContext } from './site-context.ts';

/** About so many bytes of batches go into one reply, and so into one entry of the secondary's log. */
const REPLY_BYTES = 2 << 20;
/** A reply that nobody waits for collects batches for so long: each one costs both sites processor time. */
const LINGER_MS = 20;
/** A secondary's progress is stored, and the log released, in steps of so many entries or bytes. */
const STORED_STEP = { entries: 2000, bytes: 4 << 20 };
/** After a copy has failed on damaged data, none is attempted for so long, in milliseconds. */
const DAMAGED_MS = 60_000;

/** @throws ReplicationError if a secondary cannot store all that this site may write */
export function requireCapacity(store: SiteStore, { format, entryBytesMax }: Capacity): void {
  const needed = { format: store.format(), entryBytesMax: store.capacity().entryBytesMax };
  if (format < needed.format)
    throw rejected(
      `the primary uses data format ${String(needed.format)}, but the secondary supports only formats up to ${String(format)}: upgrade all of its nodes to the primary's release`,
    );
  if (entryBytesMax < needed.entryBytesMax)
    throw rejected(
      `max_entry_size is ${String(entryBytesMax)} on the secondary: expected at least the primary's ${String(needed.entryBytesMax)}`,
    );
}

/** What a primary, or a demoted one, can ship at one moment. */
interface Source {
  readonly site: SiteRecord;
  readonly set: ReplicationSet;
  /** The newest WAL number. */
  readonly head: number;
  readonly offset: number;
  readonly isFinal: boolean;
}

/** The primary's side of the stream. It only reads the Raft log when a secondary asks, so none can slow it down. */
export class Shipper {
  readonly acknowledgements: Acknowledgements;
  readonly #context: SiteContext;
  readonly #applied: Conditions;
  /** By secondary. */
  readonly #checkpoints = new Map<string, { readonly wal: number; readonly hash: Promise<string> }>();
  /** A stream can only break off, so the secondary's next request is told why. By the monotonic clock. */
  #damage: { readonly error: Error; readonly untilMs: number } | undefined;
  /** The last of each secondary. */
  readonly verifications = new Map<string, Verification>();

  constructor(context: SiteContext) {
    this.#context = context;
    this.acknowledgements = new Acknowledgements(context);
    this.#applied = new Conditions(context.clock);
  }

  /** A batch was applied. */
  wake(): void {
    this.#applied.notify();
  }

  #source(): Source | undefined {
    const { store } = this.#context;
    const records = store.records();
    const [site, { set, position }] = [enabledSite(records), records];
    if (!site || !set || (site.mode !== 'primary' && site.formerPrimary !== 'demoted')) return undefined;
    const { offset } = currentTimeline(set.history);
    return { site, set, offset, head: position?.wal ?? store.appliedIndex() + offset, isFinal: position !== undefined };
  }

  #requireSource(): Source {
    this.#context.signal.throwIfAborted();
    const source = this.#source();
    if (!source) throw rejected('the other cluster is not a DR primary');
    return source;
  }

  async pull(id: string, request: PullRequest, signal: AbortSignal): Promise<PullReply> {
    const { store, clock } = this.#context;
    requireCapacity(store, request);
    const diverged = this.#diverged(request);
    if (diverged) return diverged;
    const { set, head, isFinal } = this.#requireSource();
    const index = indexOf(set.history, request.wal);
    if (index === undefined) return { kind: 'gap' };
    const begunMs = clock.monotonicMs();
    const progress = this.acknowledgements.heard(id, request);
    progress.roundTripMs = request.roundTripMs;
    this.acknowledgements.acknowledge(progress, request.wal, isFinal && request.isFinal && request.wal === head);
    await this.#storeProgress({ id, index, isStreaming: true }, request);
    // A leader that was replaced unnoticed would keep the secondary serving old data.
    const isServing = performanceOf(store.records(), id) !== undefined;
    if (isServing) await store.readBarrier();
    if (!request.verifies && !this.#hasNews(request)) {
      await this.#applied.until(() => this.#hasNews(request), HEARTBEAT_MS, signal);
      progress.currentMs = clock.monotonicMs();
    }
    if (this.#mayLinger(index)) await sleep(clock, LINGER_MS, signal);
    // A restore may have replaced the history meanwhile.
    const reply = this.#diverged(request) ?? (await this.#reply(id, request, index, begunMs));
    if (reply.kind === 'batches' && reply.isCurrent) progress.sent = { wal: reply.wal, atMs: clock.monotonicMs() };
    if (!isServing || reply.kind !== 'batches') return reply;
    const bound = performanceOf(store.records(), id)?.maxStalenessMs ?? 0;
    progress.maxStalenessMs = Math.max(bound, request.maxStalenessMs ?? 0);
    // A site that is demoted, or awaits confirmation, cannot know whether a successor has begun to write.
    if (!reply.isCurrent || reply.isFinal || awaitsConfirmation(store.records())) return reply;
    progress.confirmedMs = Math.max(begunMs, progress.confirmedMs ?? begunMs);
    return { ...reply, isConfirmed: true };
  }

  async forward(id: string, call: ForwardCall, signal: AbortSignal): Promise<ForwardReply> {
    const { store, serveForwarded } = this.#context;
    if (!performanceOf(store.records(), id)) throw rejected('this site is not a performance secondary');
    const source = this.#source();
    const payload = source?.site.mode === 'primary' ? await serveForwarded(call, id, signal) : undefined;
    if (!source || !payload) throw new ReplicationError('unreachable', 'not the active node of the primary');
    return { payload, wal: store.records().position?.wal ?? store.appliedIndex() + source.offset };
  }

  #diverged({ timelineId, wal }: PullRequest): PullReply | undefined {
    const { set, head } = this.#requireSource();
    return passedThrough(set.history, head, timelineId, wal) ? undefined : { kind: 'diverged', history: set.history };
  }

  #hasNews({ wal, isFinal }: PullRequest): boolean {
    const source = this.#source();
    return !source || source.head !== wal || source.isFinal !== isFinal;
  }

  #mayLinger(index: number): boolean {
    const isUrgent = this.acknowledgements.isAwaited || this.#requireSource().isFinal;
    return !isUrgent && this.#context.store.appliedIndex() - index < STORED_STEP.entries;
  }

  async #reply(id: string, request: PullRequest, index: number, begunMs: number): Promise<PullReply> {
    const { store, clock, signal } = this.#context;
    const snapshot = request.verifies ? await store.snapshot() : undefined;
    let isCheckpoint = false;
    try {
      const { site, set, head, offset, isFinal } = this.#requireSource();
      const end = Math.min(head - offset, Math.max(index, snapshot?.index ?? Infinity));
      const read = this.#read(index, end);
      if (!read) return { kind: 'gap' };
      const wal = read.index + offset;
      if (snapshot && read.index === end && snapshot.index >= end) {
        isCheckpoint = true;
        const hash = checksumOf(snapshot, signal);
        // The secondary hears of a failure when it asks for the hash.
        hash.catch(() => undefined);
        this.#checkpoints.set(id, { wal, hash });
      }
      return {
        kind: 'batches',
        ops: read.ops,
        timelineId: currentTimeline(set.history).id,
        wal,
        isCurrent: wal === head,
        isFinal: isFinal && wal === head,
        isCheckpoint,
        keyVersion: store.keyVersion(),
        nowMs: clock.nowMs(),
        heldMs: clock.monotonicMs() - begunMs,
        ...ownAddresses(this.#context, site.advertised),
      };
    } finally {
      if (!isCheckpoint) await snapshot?.close();
    }
  }

  /**
   * The copied operations after an index. Short of `end`, it stops right after a copied batch: a position among other
   * entries could lie beyond the start of a timeline whose record the secondary does not have yet.
   */
  #read(after: number, end: number): { readonly ops: readonly WriteOp[]; readonly index: number } | undefined {
    const ops: WriteOp[] = [];
    let [read, lastCopied] = [after, after];
    while (read < end && ops.length === 0) {
      const entries = this.#context.store.log.read(read, end, REPLY_BYTES);
      if (!entries?.length) return undefined;
      for (const entry of entries) {
        read = entry.index;
        for (const op of entry.ops) {
          if (isSiteLocal(op.key)) continue;
          ops.push(op);
          lastCopied = read;
        }
      }
    }
    return { ops, index: read === end ? end : lastCopied };
  }

  /** Tells all nodes from where on to keep their log, and all sites where this secondary is. */
  async #storeProgress(follower: Follower, info: SecondaryInfo): Promise<void> {
    const { store, update } = this.#context;
    const { site, set } = this.#requireSource();
    const stored = site.followers.find(({ id }) => id === follower.id);
    const isSame =
      stored?.isStreaming === follower.isStreaming &&
      follower.index >= stored.index &&
      follower.index - stored.index < STORED_STEP.entries &&
      !this.#releasesMuch(stored.index, follower.index);
    // The last pull of a site may arrive after it has left.
    const isOutdated = (one: Member): boolean =>
      one.id === follower.id && one.state !== 'drill' && (one.state !== undefined || !isSamePlace(one, info));
    const hasChanged = site.mode === 'primary' && set.sites.some(isOutdated);
    if (isSame && !hasChanged) return;
    await update(() => {
      const now = this.#requireSource();
      if (!now.set.sites.some(({ id }) => id === follower.id)) return undefined;
      const followers = [...now.site.followers.filter(({ id }) => id !== follower.id), follower];
      const sites = now.set.sites.map((one) =>
        isOutdated(one) ? { ...one, ...addressesOf(info), state: undefined } : one,
      );
      // Behind a demotion nothing that is copied may change.
      const changesSet = hasChanged && store.records().position === undefined;
      return { site: { ...now.site, followers }, ...(changesSet && { set: { ...now.set, sites } }) };
    });
  }

  #releasesMuch(from: number, to: number): boolean {
    const { store } = this.#context;
    // Far behind, the sums would walk much of the log with each pull.
    if (store.appliedIndex() - from > 2 * STORED_STEP.entries) return true;
    return store.log.bytesAfter(from) - store.log.bytesAfter(to) > STORED_STEP.bytes;
  }

  async snapshot(id: string, request: SecondaryInfo, signal: AbortSignal): Promise<Copy> {
    const { store } = this.#context;
    requireCapacity(store, request);
    const { site, head, offset } = this.#requireSource();
    requireNoHold(store.records());
    if (this.#damage && this.#context.clock.monotonicMs() < this.#damage.untilMs) throw this.#damage.error;
    this.acknowledgements.acknowledge(this.acknowledgements.heard(id, request), 0, false);
    // Strict writes go on waiting for a secondary that has fallen behind.
    const isStreaming = site.followers.some((one) => one.id === id && one.isStreaming);
    await this.#storeProgress({ id, index: head - offset, isStreaming }, request);
    const timelineId = currentTimeline(this.#requireSource().set.history).id;
    const snapshot = await store.snapshot();
    const close = (): void => {
      snapshot.close().catch((error: unknown) => this.#context.log.warn('failed to close a snapshot', { error }));
    };
    if (signal.aborted) close();
    else signal.addEventListener('abort', close, { once: true });
    const now = this.#requireSource();
    if (currentTimeline(now.set.history).id !== timelineId) throw rejected('the role of the other cluster has changed');
    return { timelineId, wal: Math.min(snapshot.index + offset, now.head), pages: this.#copy(snapshot.pages()) };
  }

  async *#copy(pages: Copy['pages']): Copy['pages'] {
    try {
      yield* copiedPages(pages);
    } catch (error) {
      if (isDamage(error)) this.#damage = { error, untilMs: this.#context.clock.monotonicMs() + DAMAGED_MS };
      throw error;
    }
  }

  async verify(signal: AbortSignal): Promise<object> {
    this.#requireSource();
    await this.#context.store.verify(signal);
    return {};
  }

  keys({ timelineId, wal }: Pick<Copy, 'timelineId' | 'wal'>): Promise<SharedKeys> {
    const { set, head } = this.#requireSource();
    if (!passedThrough(set.history, head, timelineId, wal)) throw rejected('the history of the primary has changed');
    return this.#context.store.exportKeys();
  }

  async checksum(id: string, theirs: { readonly wal: number; readonly hash: string }): Promise<{ hash: string }> {
    const checkpoint = this.#checkpoints.get(id);
    if (checkpoint?.wal !== theirs.wal) throw rejected('the primary has no hash for that position');
    const hash = await checkpoint.hash;
    const isEqual = hash === theirs.hash;
    this.verifications.set(id, { wal: theirs.wal, hash, isEqual });
    if (!isEqual) this.#context.log.error('the copy of a DR secondary differs from this cluster', { secondary: id });
    return { hash };
  }
}
