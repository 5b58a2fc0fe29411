import { StorageError } from '@coffer/storage';
import type { LogIndex, ReadState, Term } from 'raft-ts';

/** Messages get lost: a round without an answer for so long is followed by another. Its answer counts still. */
const ROUND_MS_MAX = 250;
/** More of the time between two ticks does not count: this process stood still, and the answer may lie unread. */
const TICK_MS_MAX = 500;

interface Waiter {
  /** The first round that was begun after the read came: its answer holds for the read, as does each later one. */
  readonly request: number;
  readonly sinceMs: number;
  readonly reign: Term;
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
  readonly signal: AbortSignal | undefined;
  readonly onAbort: () => void;
}

export interface ReadRoundsHost {
  /** Asks raft; the answer comes as a `ReadState` with this number. */
  ask(request: number): void;
  nowMs(): number;
  appliedIndex(): LogIndex;
  /** The term of the leader; 0 where none is known. */
  reign(): Term;
}

/**
 * Linearizable reads in rounds (thesis, section 6.4): what arrives while a round is under way shares the next one, so
 * that a thousand reads cost one exchange of heartbeats.
 */
export class ReadRounds {
  readonly #readMs: number;
  readonly #host: ReadRoundsHost;
  /** Without an answer, in the order in which they came. */
  readonly #unanswered = new Set<Waiter>();
  /** Answered, and waiting until so much is applied. */
  #answered: { readonly index: LogIndex; readonly waiters: Set<Waiter> }[] = [];
  #request = 0;
  #askedAtMs = 0;
  /** Whether the last round is waited for. */
  #open = false;
  #tickAtMs = 0;
  /** The time by which reads wait. */
  #awakeMs = 0;

  /** @param readMs see `Timing.readMs` */
  constructor(readMs: number, host: ReadRoundsHost) {
    this.#readMs = readMs;
    this.#host = host;
  }

  /** @throws StorageError `no-leader`, `deadline` */
  wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#drop(waiter);
        reject(new StorageError('deadline', 'the request was canceled before the leader confirmed the read'));
      };
      const [request, sinceMs, reign] = [this.#request + 1, this.#awakeMs, this.#host.reign()];
      const waiter: Waiter = { request, sinceMs, reign, resolve, reject, signal, onAbort };
      if (signal?.aborted === true) return onAbort();
      signal?.addEventListener('abort', onAbort, { once: true });
      this.#unanswered.add(waiter);
      this.#begin();
    });
  }

  answer(state: ReadState): void {
    if (state.request === this.#request) this.#open = false;
    // Asked again at the next tick, not at once: without a leader this would spin.
    if ('failed' in state) return;
    const waiters = new Set<Waiter>();
    for (const waiter of this.#unanswered) {
      if (waiter.request > state.request) break;
      this.#unanswered.delete(waiter);
      waiters.add(waiter);
    }
    if (state.index <= this.#host.appliedIndex()) finish(waiters);
    else if (waiters.size > 0) this.#answered.push({ index: state.index, waiters });
    this.#begin();
  }

  applied(index: LogIndex): void {
    if (this.#answered.length === 0) return;
    this.#answered = this.#answered.filter((round) => {
      if (round.index > index) return true;
      finish(round.waiters);
      return false;
    });
  }

  tick(): void {
    const nowMs = this.#host.nowMs();
    this.#awakeMs += Math.min(nowMs - this.#tickAtMs, TICK_MS_MAX);
    this.#tickAtMs = nowMs;
    if (nowMs - this.#askedAtMs >= ROUND_MS_MAX) this.#open = false;
    this.#expire();
    this.#begin();
  }

  /** Ends all that wait. */
  abandon(error: () => StorageError): void {
    for (const waiters of this.#groups()) {
      for (const waiter of waiters) fail(waiter, error());
      waiters.clear();
    }
    this.#answered = [];
    this.#open = false;
  }

  #begin(): void {
    if (this.#open || this.#unanswered.size === 0 || this.#host.reign() === 0) return;
    this.#open = true;
    this.#askedAtMs = this.#host.nowMs();
    this.#host.ask(++this.#request);
  }

  /** `deadline` ends a request, while `no-leader` has it tried again: a new leader gets its own time. */
  #expire(): void {
    const reign = this.#host.reign();
    for (const waiters of this.#groups()) {
      for (const waiter of waiters) {
        if (this.#awakeMs - waiter.sinceMs < this.#readMs) continue;
        waiters.delete(waiter);
        fail(
          waiter,
          reign !== 0 && reign === waiter.reign
            ? new StorageError('deadline', 'no leader confirmed the read in time')
            : new StorageError('no-leader', 'the cluster has no leader at the moment'),
        );
      }
    }
  }

  #drop(waiter: Waiter): void {
    for (const waiters of this.#groups()) waiters.delete(waiter);
  }

  #groups(): Set<Waiter>[] {
    return [this.#unanswered, ...this.#answered.map((round) => round.waiters)];
  }
}

function finish(waiters: ReadonlySet<Waiter>): void {
  for (const waiter of waiters) {
    waiter.signal?.removeEventListener('abort', waiter.onAbort);
    waiter.resolve();
  }
}

function fail(waiter: Waiter, error: StorageError): void {
  waiter.signal?.removeEventListener('abort', waiter.onAbort);
  waiter.reject(error);
}
