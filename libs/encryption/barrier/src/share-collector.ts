import { Secret, equalInConstantTime, wipe } from '@coffer/kernel';
import type { CancelTimer, Clock, Random } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import { KEY_BYTES } from './keyring.ts';
import { combine, haveValidCoordinates } from './shamir/shamir.ts';
import type { SealConfig } from './seal-config.ts';

/** How long shares stay in memory that nobody adds to, in milliseconds. */
export const SHARE_LIFE_MS = 3_600_000;

export const MISFIT = 'invalid key shares: check that they belong to this cluster, and enter them again';

/** @throws BarrierError `invalid-share` for bytes that are no share by their length */
export function checkShareLength(share: Uint8Array, { threshold }: SealConfig): void {
  const expected = threshold === 1 ? KEY_BYTES : KEY_BYTES + 1;
  if (share.length === expected) return;
  throw new BarrierError(
    'invalid-share',
    `invalid key share: expected ${String(expected)} bytes, got ${String(share.length)}`,
  );
}

/** Shares of one attempt, given one by one, until they are enough. They are wiped an hour after the last one. */
export class ShareCollector {
  readonly #shares: Uint8Array[] = [];
  readonly #random: Random;
  readonly #clock: Clock;
  #cancelEnd: CancelTimer | undefined;
  #nonce = '';

  constructor(random: Random, clock: Clock) {
    this.#random = random;
    this.#clock = clock;
  }

  get progress(): number {
    return this.#shares.length;
  }

  /** Names the attempt while there are shares. */
  get nonce(): string {
    return this.#nonce;
  }

  /**
   * Takes a share. Giving the same one again changes nothing.
   *
   * @returns the key, as soon as there are enough; the attempt is over then
   * @throws BarrierError `invalid-share`; `wrong-key` for shares that cannot belong to one key, which ends the attempt
   */
  add(share: Secret<Uint8Array>, config: SealConfig): Secret<Uint8Array> | undefined {
    const bytes = share.reveal();
    checkShareLength(bytes, config);
    if (this.#shares.some((given) => equalInConstantTime(given, bytes))) return undefined;
    if (this.#shares.length === 0) this.#nonce = this.#random.uuid();
    this.#shares.push(new Uint8Array(bytes));
    this.#cancelEnd?.();
    this.#cancelEnd = this.#clock.after(SHARE_LIFE_MS, () => this.reset());
    if (this.#shares.length < config.threshold) return undefined;
    try {
      if (config.threshold === 1) return new Secret(new Uint8Array(bytes));
      if (!haveValidCoordinates(this.#shares)) throw new BarrierError('wrong-key', MISFIT);
      return new Secret(combine(this.#shares));
    } finally {
      this.reset();
    }
  }

  reset(): void {
    this.#cancelEnd?.();
    for (const share of this.#shares.splice(0)) wipe(share);
    this.#nonce = '';
  }
}
