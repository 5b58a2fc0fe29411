import { Secret, equalInConstantTime, wipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import type { SealKey } from './barrier.ts';
import { openEnvelope, sealEnvelope } from './envelope.ts';

/** What the seal's key encrypts beside the root key: for joiners, and in archives of snapshots. */
export type SealPurpose = 'coffer/join' | 'coffer/snapshot';

/** The seal's key in the memory of an unsealed node. */
export class HeldSealKey {
  readonly #random: Random;
  #key: Secret<Uint8Array> | undefined;
  /** Keys that were given up, and wiped. */
  readonly #givenUp = new WeakSet<Secret<Uint8Array>>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Undefined while sealed. */
  get current(): Secret<Uint8Array> | undefined {
    return this.#key;
  }

  /** Takes a key, which is wiped when it is given up. */
  use(key: Secret<Uint8Array>): void {
    this.giveUp();
    this.#key = key;
  }

  giveUp(): void {
    if (!this.#key) return;
    wipe(this.#key.reveal());
    this.#givenUp.add(this.#key);
    this.#key = undefined;
  }

  /**
   * The key as the store has it. Where it is told again, as after a restore, what is sealed with it at the moment goes
   * on.
   *
   * @returns whether it is another one
   */
  learn(copy: Uint8Array): boolean {
    if (this.#key && equalInConstantTime(this.#key.reveal(), copy)) {
      wipe(copy);
      return false;
    }
    this.use(new Secret(copy));
    return true;
  }

  /** The key that is held, for one purpose; undefined while sealed. */
  for(purpose: SealPurpose): SealKey | undefined {
    return this.#key && this.bound(this.#key, purpose);
  }

  /** Any key, for one purpose. */
  bound(key: Secret<Uint8Array>, purpose: SealPurpose): SealKey {
    const held = (): Uint8Array => {
      // A wiped key is all zeros, which anybody can guess.
      if (this.#givenUp.has(key))
        throw new BarrierError('sealed', 'the node was sealed or its seal key changed during the operation');
      return key.reveal();
    };
    return {
      encrypt: (plaintext) => sealEnvelope(0, held(), purpose, plaintext, this.#random),
      decrypt: (sealed) => openEnvelope(held(), purpose, sealed),
    };
  }
}
