import type { AesGcmBarrier } from '@coffer/barrier';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { SerialQueue } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';
import type { NodeParts } from '../node-parts.ts';
import { writeRecord } from '../write-record.ts';
import { JUMP_MS, TrustedTime } from './trusted-time.ts';
import type { ClockState } from './trusted-time.ts';

/**
 * With every storage type. All releases keep this prefix out of replication and restores, so the record describes the
 * clocks of this site, and not the age of its data.
 */
const RECORD = 'core/raft/clock';
const CHECK_MS = 1000;
const REFRESH_MS = 10 * 60_000;
/** A restart repeats the part of a hold that was not stored. */
const HELD_REFRESH_MS = 60_000;

export interface ClockHoldDeps extends Pick<NodeParts, 'backend' | 'ha' | 'clock' | 'log'> {
  readonly barrier: AesGcmBarrier;
}

function isOutdated(stored: ClockState, now: ClockState): boolean {
  const ageMs = now.wallMs - stored.wallMs;
  const hasMoved = (time: 'trustedMs' | 'confirmedMs'): boolean => Math.abs(now[time] - stored[time] - ageMs) > JUMP_MS;
  const refreshMs = now.holdMs > 0 ? HELD_REFRESH_MS : REFRESH_MS;
  return ageMs >= refreshMs || ageMs < -JUMP_MS || hasMoved('trustedMs') || hasMoved('confirmedMs');
}

/** Shares the trusted time through storage, so that a hold survives restarts and failovers. */
export class ClockHold {
  /** The node's clock with its `trust`: services and engines get this one. */
  readonly clock: Clock;
  readonly #deps: ClockHoldDeps;
  readonly #time: TrustedTime;
  readonly #turns = new SerialQueue();
  #stored: ClockState | undefined;
  #hasChanged = true;
  #isChecking = false;
  #isFailing = false;
  #unsubscribe: (() => void) | undefined;
  #cancel: CancelTimer | undefined;

  constructor(deps: ClockHoldDeps) {
    const { clock, log } = deps;
    this.#deps = deps;
    this.#time = new TrustedTime(clock, log);
    this.clock = {
      nowMs: () => clock.nowMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, run) => clock.after(delayMs, run),
      every: (periodMs, run) => clock.every(periodMs, run),
      trust: this.#time,
    };
  }

  state(): ClockState {
    return this.#time.state();
  }

  /** What is left of the hold; 0 without one, and while sealed. */
  get remainingSeconds(): number {
    return this.#cancel ? Math.ceil(this.state().holdMs / 1000) : 0;
  }

  /** After unsealing, before services start. @throws StorageError */
  async start(): Promise<void> {
    const { backend, clock } = this.#deps;
    this.stop();
    this.#time.setPaused(false);
    this.#hasChanged = true;
    this.#unsubscribe = backend.subscribe(({ keys, everything }) => {
      this.#hasChanged ||= everything === true || keys.includes(RECORD);
    });
    this.#cancel = clock.every(CHECK_MS, () => void this.#check());
    await this.#turns.take(() => this.#follow(false));
  }

  stop(): void {
    this.#time.setPaused(true);
    this.#unsubscribe?.();
    this.#cancel?.();
    this.#unsubscribe = this.#cancel = undefined;
  }

  /** On a new leader, also of a secondary, before any cleanup starts. @throws StorageError */
  async lead(): Promise<void> {
    await this.#turns.take(() => this.#follow(true));
    await this.#check();
  }

  /** Ends the hold on all nodes of this site. @throws RequestError `standby`; StorageError */
  confirm(): Promise<void> {
    const [wallMs, monotonicMs] = [this.clock.nowMs(), this.clock.monotonicMs()];
    return this.#turns.take(async () => {
      await this.#write({ wallMs, trustedMs: wallMs, confirmedMs: wallMs, holdMs: 0 });
      this.#time.confirm(wallMs, monotonicMs);
    });
  }

  /** Never rejects: storage that takes no writes must not keep a node from leading. */
  async #check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      await this.#turns.take(async () => {
        const leads = this.#deps.ha.state().role === 'active';
        await this.#follow(leads);
        const state = this.state();
        if (leads && this.#cancel && (!this.#stored || isOutdated(this.#stored, state))) await this.#write(state);
      });
      this.#isFailing = false;
    } catch (error) {
      if (this.#cancel && !this.#isFailing)
        this.#deps.log.warn('failed to update the stored time; retrying', { error });
      this.#isFailing = true;
    } finally {
      this.#isChecking = false;
    }
  }

  async #follow(leads: boolean): Promise<void> {
    const before = this.#stored;
    if (this.#hasChanged) {
      this.#hasChanged = false;
      try {
        this.#stored = (await this.#deps.barrier.getParsed(RECORD, parseFrozen)) as ClockState | undefined;
      } catch (error) {
        this.#hasChanged = true;
        throw error;
      }
    }
    this.#time.follow(this.#stored, { isNew: this.#stored?.wallMs !== before?.wallMs, leads });
  }

  async #write(state: ClockState): Promise<void> {
    await writeRecord(this.#deps, RECORD, encodeJson(state));
    this.#stored = state;
  }
}
