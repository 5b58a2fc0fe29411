import type { Clock, ClockStep, ClockTrust, Log } from '@coffer/kernel';

/** A larger forward step of the wall clock starts a hold. */
export const JUMP_MS = 60_000;
const HOLD_MS = 3_600_000;
/** Nothing tells downtime from a wrong clock at boot. Up to this much is taken for downtime. */
const RESTART_MS = 3_600_000;
/** Up to this much probably is, so the hold only gives NTP time to correct the clock. */
const OUTAGE_MS = 48 * 3_600_000;
const OUTAGE_HOLD_MS = 5 * 60_000;
/** The clocks of nodes that may lead are closer to each other. */
const SKEW_MS = 10_000;

/** A reading of `TrustedTime`. The leader stores it. Times are in milliseconds since 1970. */
export interface ClockState {
  readonly wallMs: number;
  readonly trustedMs: number;
  readonly confirmedMs: number;
  /** What is left of the hold; 0 without one. */
  readonly holdMs: number;
  /** During a hold: the time since the last step. This and the next are optional in stored records. */
  readonly steadyMs?: number;
  /** How long the site has served without a hold since the confirmed time fell behind. */
  readonly observedMs?: number;
}

interface Hold {
  /** How much of the wall clock's lead is accepted at its end. A further jump gets a hold of its own. */
  readonly aheadMs: number;
  /** Monotonic. */
  readonly endMs: number;
}

/** A clock that was set back may remain ahead of the trusted time, which did not advance during a restart. */
const isCorrected = (hold: Hold, aheadMs: number): boolean =>
  aheadMs <= JUMP_MS || (aheadMs <= RESTART_MS && hold.aheadMs - aheadMs > RESTART_MS);

/** Accepting a small step revokes nothing more than minutes early. A larger one leaves time to correct the clock. */
function holdAfterStep(stepMs: number): number {
  if (stepMs <= JUMP_MS) return 0;
  return stepMs <= OUTAGE_HOLD_MS ? stepMs : HOLD_MS;
}

/**
 * The uptime after which a lag of the confirmed time ends. A larger error would drop more revocations, so it gets more
 * time to be noticed. With a tenth, one working day makes up for a weekend.
 */
export const observationMs = (lagMs: number): number => Math.max(lagMs / 10, Math.min(lagMs, HOLD_MS));

function holdAfterGap(gapMs: number): number {
  if (gapMs <= RESTART_MS) return 0;
  return gapMs <= OUTAGE_MS ? OUTAGE_HOLD_MS : HOLD_MS;
}

/**
 * The rule of the clock hold. The trusted time follows the wall clock, except across a forward jump: there it goes on
 * with the monotonic clock. Every reading compares the two clocks, so no caller can act on a jump before it is noticed.
 */
export class TrustedTime implements ClockTrust {
  readonly #clock: Pick<Clock, 'nowMs' | 'monotonicMs'>;
  readonly #log: Log;
  /** The trusted time less the monotonic one. The first reading sets it. */
  #offsetMs = Infinity;
  /** The sum of the jumps whose hold ran out. */
  #unconfirmedMs = 0;
  #hold: Hold | undefined;
  #observedMs = 0;
  #step: ClockStep | undefined;
  /** The monotonic time of the last reading, and how far the wall clock was ahead of it. */
  #readMs: number | undefined;
  #wallOffsetMs: number | undefined;
  #isPaused = false;
  /** Whether the time at which this process started has been compared with the cluster's. */
  #isCompared = false;

  constructor(clock: Pick<Clock, 'nowMs' | 'monotonicMs'>, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  isHeld(): boolean {
    return this.state().holdMs > 0;
  }

  trustedMs(): number {
    return this.state().trustedMs;
  }

  confirmedMs(): number {
    return this.state().confirmedMs;
  }

  lastStep(): ClockStep | undefined {
    this.state();
    return this.#step;
  }

  state(): ClockState {
    const [wallMs, monotonicMs] = [this.#clock.nowMs(), this.#clock.monotonicMs()];
    const wallOffsetMs = wallMs - monotonicMs;
    this.#advance(monotonicMs, wallOffsetMs);
    if (this.#hold && isCorrected(this.#hold, wallOffsetMs - this.#offsetMs)) {
      this.#offsetMs = Math.max(this.#offsetMs, wallOffsetMs);
      this.#end('the clock was corrected');
    }
    if (this.#hold && monotonicMs >= this.#hold.endMs) {
      this.#offsetMs += this.#hold.aheadMs;
      this.#unconfirmedMs += this.#hold.aheadMs;
      this.#end('its period is over');
    }
    const aheadMs = Math.round(wallOffsetMs - this.#offsetMs);
    if (aheadMs > JUMP_MS) {
      const hold = this.#hold ?? this.#begin(aheadMs, holdAfterStep(aheadMs));
      const holdMs = Math.ceil(hold.endMs - monotonicMs) + holdAfterStep(aheadMs - hold.aheadMs);
      const steadyMs = monotonicMs - (this.#step?.monotonicMs ?? monotonicMs);
      const confirmedMs = wallMs - aheadMs - this.#unconfirmedMs;
      return { wallMs, trustedMs: wallMs - aheadMs, confirmedMs, holdMs, steadyMs, observedMs: this.#observedMs };
    }
    // A step back undoes as much of the earlier jumps.
    if (aheadMs < -JUMP_MS) this.#unconfirmedMs += aheadMs;
    if (this.#unconfirmedMs <= JUMP_MS || this.#observedMs >= observationMs(this.#unconfirmedMs))
      this.#unconfirmedMs = this.#observedMs = 0;
    this.#offsetMs = wallOffsetMs;
    const confirmedMs = wallMs - this.#unconfirmedMs;
    return { wallMs, trustedMs: wallMs, confirmedMs, holdMs: 0, observedMs: this.#observedMs };
  }

  #advance(monotonicMs: number, wallOffsetMs: number): void {
    const passedMs = monotonicMs - (this.#readMs ?? monotonicMs);
    const stepMs = wallOffsetMs - (this.#wallOffsetMs ?? wallOffsetMs);
    this.#readMs = monotonicMs;
    this.#wallOffsetMs = wallOffsetMs;
    if (Math.abs(stepMs) > JUMP_MS) this.#step = { monotonicMs, isBack: stepMs < 0 };
    if (this.#isPaused) this.#hold &&= { ...this.#hold, endMs: this.#hold.endMs + passedMs };
    else if (!this.#hold && this.#unconfirmedMs > 0) this.#observedMs += passedMs;
  }

  /** Time in which the node is sealed shortens neither a hold nor a lag. */
  setPaused(isPaused: boolean): void {
    this.state();
    this.#isPaused = isPaused;
  }

  /** An operator vouches that it was `wallMs` at the monotonic time `monotonicMs`. */
  confirm(wallMs: number, monotonicMs: number): void {
    this.#offsetMs = wallMs - monotonicMs;
    this.#unconfirmedMs = this.#observedMs = 0;
    this.#end('an operator confirmed the time');
  }

  /** Adopts what a leader has stored, where that says more than this node has seen itself. */
  follow(stored: ClockState | undefined, { isNew, leads }: { readonly isNew: boolean; readonly leads: boolean }): void {
    const own = this.state();
    if (stored) {
      // An old record says nothing to a standby that is catching up, or to a node that kept running.
      const isRecent = own.wallMs - stored.wallMs <= RESTART_MS;
      const saysMore = own.holdMs > 0 ? stored.trustedMs > own.trustedMs + SKEW_MS : isNew && isRecent;
      if (this.#isCompared ? saysMore : leads || isRecent) this.#continueFrom(stored);
    }
    this.#isCompared ||= leads;
  }

  #continueFrom(stored: ClockState): void {
    const [wallMs, monotonicMs] = [this.#clock.nowMs(), this.#clock.monotonicMs()];
    const gapMs = wallMs - stored.wallMs;
    const isContinuous = gapMs >= -SKEW_MS && gapMs <= RESTART_MS;
    const passedMs = isContinuous ? gapMs : 0;
    const aheadMs = wallMs - stored.trustedMs - passedMs;
    // A hold that ran out meanwhile ends at the next reading. It does not run while the node is stopped.
    let holdMs = stored.holdMs && Math.max(1, stored.holdMs - (this.#isCompared ? passedMs : 0));
    if (!isContinuous) holdMs = holdAfterGap(aheadMs) && Math.max(holdMs, holdAfterGap(gapMs));
    const steadyMs = isContinuous ? (stored.steadyMs ?? 0) + passedMs : 0;
    const stepMs = Math.max(monotonicMs - steadyMs, this.#step?.monotonicMs ?? -Infinity);
    if (holdMs > 0 || gapMs < -JUMP_MS) this.#step = { monotonicMs: stepMs, isBack: gapMs < -JUMP_MS };
    this.#observedMs = stored.observedMs ?? 0;
    const isBack = !isContinuous && wallMs - stored.confirmedMs <= RESTART_MS;
    this.#unconfirmedMs = isBack ? 0 : Math.min(stored.trustedMs, wallMs - passedMs) - stored.confirmedMs;
    this.#offsetMs = wallMs - monotonicMs - (holdMs > 0 ? aheadMs : 0);
    this.#isCompared = true;
    if (holdMs > 0) this.#begin(aheadMs, holdMs);
    else this.#end('the active node trusts the time');
  }

  #begin(aheadMs: number, holdMs: number): Hold {
    this.#log.warn(
      // Log alerts search for the first two words.
      'clock hold: a grace period begins, because the time moved far ahead. What appears expired is rejected, but not ' +
        'deleted or revoked. Correct the clock, or if it is right, wait or run ' +
        '"coffer operator clock confirm" (condition: clock-hold)',
      { aheadSeconds: Math.round(aheadMs / 1000), holdSeconds: Math.ceil(holdMs / 1000) },
    );
    return (this.#hold = { aheadMs, endMs: this.#clock.monotonicMs() + holdMs });
  }

  #end(reason: string): void {
    if (this.#hold) this.#log.info('the clock grace period has ended', { reason });
    this.#hold = undefined;
  }
}
