import { Secret, clientNetwork, equalInConstantTime, wipe } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';
import type { SealConfig } from './seal-config.ts';
import { SHARE_LIFE_MS } from './share-collector.ts';
import { combine, haveValidCoordinates } from './shamir/shamir.ts';

/** How a sealed node can tell right from wrong. */
export interface ShareJudge {
  /** Undefined where only whole keys can be judged. */
  readonly isShare: ((share: Uint8Array) => boolean) | undefined;
  /** Whether a key that shares make up is the seal's. */
  readonly fits: (key: Secret<Uint8Array>) => boolean;
}

interface KeptShare {
  readonly bytes: Uint8Array;
  /** The client that it came from, as `clientNetwork` tells clients apart. */
  readonly source: string;
  readonly cancelEnd: CancelTimer;
}

/** Keys that are tried for one share at most; each takes some 10 µs. */
const TRIALS_MAX = 200;
const KEPT_MAX = 64;

/**
 * The shares given to a sealed node that may be right, whatever others were given between them: a stranger can neither
 * use them up nor take them back. Each is wiped after an hour.
 *
 * Where single shares can be told from other bytes, only right ones are kept. Where they cannot (the shares were made
 * by a program that kept no hashes), a bounded number is kept, and all combinations with the newest are tried; the
 * client that gave the most loses its oldest.
 */
export class KeptShares {
  readonly #clock: Clock;
  #kept: readonly KeptShare[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes a share of the right length. @returns the key, as soon as there are enough right ones */
  add(share: Uint8Array, source: string, { threshold }: SealConfig, judge: ShareJudge): Secret<Uint8Array> | undefined {
    // A single share is the key: there is nothing to wait for.
    if (threshold === 1) return undefined;
    // The key lies at 0: no share does.
    if (share.at(-1) === 0 || judge.isShare?.(share) === false) return undefined;
    if (this.#kept.some(({ bytes }) => equalInConstantTime(bytes, share))) return undefined;
    this.#keep(new Uint8Array(share), clientNetwork(source));
    if (!judge.isShare) while (this.#kept.length > capacityFor(threshold)) this.#dropOne();
    const others = this.#kept.slice(0, -1).map(({ bytes }) => bytes);
    let trials = 0;
    for (const some of subsets(others, threshold - 1)) {
      // Right shares fit at once. Who says which are right may be a stranger, too: the leader that a new node was sent
      // to.
      if (++trials > TRIALS_MAX) break;
      const key = keyOf([share, ...some]);
      if (key && judge.fits(key)) return key;
      wipe(key?.reveal());
    }
    return undefined;
  }

  #keep(bytes: Uint8Array, source: string): void {
    const cancelEnd = this.#clock.after(SHARE_LIFE_MS, () => this.#drop(kept));
    const kept: KeptShare = { bytes, source, cancelEnd };
    this.#kept = [...this.#kept, kept];
  }

  #dropOne(): void {
    const counts = new Map<string, number>();
    for (const { source } of this.#kept) counts.set(source, (counts.get(source) ?? 0) + 1);
    const most = Math.max(...counts.values());
    const oldest = this.#kept.find(({ source }) => counts.get(source) === most);
    if (oldest) this.#drop(oldest);
  }

  #drop(share: KeptShare): void {
    share.cancelEnd();
    wipe(share.bytes);
    this.#kept = this.#kept.filter((kept) => kept !== share);
  }

  /** Forgets all of them. */
  wipe(): void {
    for (const share of this.#kept) this.#drop(share);
  }
}

/** The largest number of shares for which the newest has at most `TRIALS_MAX` combinations with the others. */
function capacityFor(threshold: number): number {
  let capacity = threshold;
  // `trials` are the ways to choose `threshold - 1` of as many others as one more share would have.
  for (let trials = threshold; trials <= TRIALS_MAX && capacity < KEPT_MAX; capacity++)
    trials = (trials * (capacity + 1)) / (capacity + 2 - threshold);
  return capacity;
}

function* subsets<T>(items: readonly T[], size: number, from = 0): Generator<readonly T[]> {
  if (size === 0) yield [];
  else
    for (let at = from; at <= items.length - size; at++)
      for (const rest of subsets(items, size - 1, at + 1)) yield [items[at] as T, ...rest];
}

/** Undefined for shares that lie at the same place: at most one of them is right. */
function keyOf(shares: readonly Uint8Array[]): Secret<Uint8Array> | undefined {
  return haveValidCoordinates(shares) ? new Secret(combine(shares)) : undefined;
}
