import { Conditions } from './conditions.ts';
import { currentTimeline } from './history.ts';
import { SILENCE_MS_MAX } from './messages.ts';
import type { SecondaryInfo } from './messages.ts';
import { enabledSite } from './records.ts';
import type { Follower } from './records.ts';
import type { SiteContext } from './site-context.ts';

/** What the primary knows of a secondary that has called this node. */
export interface Progress {
  info: SecondaryInfo;
  /** By the monotonic clock. */
  heardMs: number;
  /** How far its clock is ahead, in milliseconds. */
  skewMs: number;
  roundTripMs: number;
  /** It has committed all up to this WAL number; 0 while that is unknown. */
  wal: number;
  isFinal: boolean;
  /** When it last had everything, by the monotonic clock. */
  currentMs: number;
  /** The last reply that had everything, and when it was made. */
  sent?: { readonly wal: number; readonly atMs: number };
  /** When the last pull arrived that lets it serve, by the monotonic clock. */
  confirmedMs?: number;
  /** The highest bound that its copy may have, in milliseconds. */
  maxStalenessMs?: number;
}

/** How far the secondaries are, and who waits for them. */
export class Acknowledgements {
  readonly #context: SiteContext;
  readonly #progress = new Map<string, Progress>();
  readonly #conditions: Conditions;
  /** By the monotonic clock. */
  readonly sinceMs: number;

  constructor(context: SiteContext) {
    this.#context = context;
    this.#conditions = new Conditions(context.clock);
    this.sinceMs = context.clock.monotonicMs();
  }

  of(id: string): Progress | undefined {
    return this.#progress.get(id);
  }

  heard(id: string, info: SecondaryInfo): Progress {
    const { clock } = this.#context;
    const known = this.#progress.get(id) ?? { roundTripMs: 0, wal: 0, isFinal: false, currentMs: this.sinceMs };
    const progress = Object.assign(known, { info, heardMs: clock.monotonicMs(), skewMs: info.nowMs - clock.nowMs() });
    this.#progress.set(id, progress);
    return progress;
  }

  acknowledge(progress: Progress, wal: number, isFinal: boolean): void {
    progress.wal = wal;
    progress.isFinal = isFinal;
    if (progress.sent && wal >= progress.sent.wal) progress.currentMs = progress.sent.atMs;
    this.#conditions.notify();
  }

  isConnected(id: string): boolean {
    const progress = this.#progress.get(id);
    return progress !== undefined && this.#context.clock.monotonicMs() - progress.heardMs < SILENCE_MS_MAX;
  }

  /** Whether waiting may succeed. A new leader gives the secondaries time to find it. */
  get mayCome(): boolean {
    return this.#streaming().some(({ id }) => this.mayAcknowledge(id));
  }

  /** As `mayCome`, for one secondary. */
  mayAcknowledge(id: string): boolean {
    const isNew = this.#context.clock.monotonicMs() - this.sinceMs < SILENCE_MS_MAX;
    return isNew || (this.isConnected(id) && this.of(id)?.wal !== 0);
  }

  get isAwaited(): boolean {
    return this.#conditions.isAwaited;
  }

  /** Whether a secondary has committed all up to a Raft index of this site. */
  covers(index: number): boolean {
    const records = this.#context.store.records();
    if (!records.set) return false;
    // What a demoted site writes after its last position is its own.
    const wal = Math.min(index + currentTimeline(records.set.history).offset, records.position?.wal ?? Infinity);
    return this.#progress.values().some((progress) => progress.wal >= wal);
  }

  /** @returns whether `covers` came true in time */
  confirm(index: number, withinMs: number): Promise<boolean> {
    return this.#conditions.until(() => this.covers(index), this.mayCome ? withinMs : 0, this.#context.signal);
  }

  /** Waits until each of these secondaries has committed all up to a WAL number. @returns those that have not */
  async lacking(ids: readonly string[], wal: number, withinMs: number): Promise<readonly string[]> {
    const behind = (): readonly string[] => ids.filter((id) => (this.of(id)?.wal ?? 0) < wal);
    await this.#conditions.until(() => behind().length === 0, withinMs, this.#context.signal);
    return behind();
  }

  /** Waits until all connected secondaries, and at least one, have the last write of a demoted site. @returns those */
  async handedOver(withinMs: number): Promise<readonly string[]> {
    const done = (): string[] => [...this.#progress].filter(([, { isFinal }]) => isFinal).map(([id]) => id);
    const isAll = (): boolean => this.#streaming().every(({ id }) => this.of(id)?.isFinal || !this.isConnected(id));
    await this.#conditions.until(() => done().length > 0 && isAll(), withinMs, this.#context.signal);
    return done();
  }

  #streaming(): readonly Follower[] {
    return enabledSite(this.#context.store.records())?.followers.filter(({ isStreaming }) => isStreaming) ?? [];
  }
}
