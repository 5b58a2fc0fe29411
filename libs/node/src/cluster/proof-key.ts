import { createHmac } from 'node:crypto';
import type { AesGcmBarrier } from '@coffer/barrier';
import { wipe } from '@coffer/kernel';

const KEY_BYTES = 32;

/**
 * The cluster's key by which nodes prove in a database what they wrote outside of the barrier: that one gave the lead
 * back (see `ElectionParts.releaseOf`), and which program is the newest. It is derived at unsealing and kept until the
 * node has taken leave: a barrier may seal itself before that.
 */
export class ProofKey {
  #key: Uint8Array | undefined;
  #newestKey: Uint8Array | undefined;
  #barrier: AesGcmBarrier | undefined;

  /** @throws BarrierError `sealed` */
  take(barrier: AesGcmBarrier): void {
    this.drop();
    this.#key = barrier.derive('storage/proof', KEY_BYTES).reveal();
    this.#newestKey = barrier.derive('storage/proof', KEY_BYTES, barrier.derivationVersion()).reveal();
    this.#barrier = barrier;
  }

  drop(): void {
    wipe(this.#key);
    wipe(this.#newestKey);
    this.#key = this.#newestKey = this.#barrier = undefined;
  }

  /** As `of`, under the newest derivation key. */
  ofNewest(text: string): string | undefined {
    if (this.#barrier?.sealed === false) this.take(this.#barrier);
    return this.#newestKey && createHmac('sha256', this.#newestKey).update(text).digest('base64');
  }

  /** The same for the same text on every node; undefined while this one is sealed. */
  of(text: string): string | undefined {
    return this.#key && createHmac('sha256', this.#key).update(text).digest('base64');
  }
}
