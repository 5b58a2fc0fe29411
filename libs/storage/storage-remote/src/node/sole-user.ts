import type { Epoch } from '@coffer/storage';

/**
 * A node without a lock takes the store from any other when it is unsealed. After it has lost the lead, as by a write
 * without an answer, it takes it again only from itself: two nodes would take it from each other without end.
 */
export class SoleUser {
  /** Those of its last reign and since then: a claim may have arrived though its answer did not. */
  #own: Set<Epoch> | undefined;
  #isReplaced = false;

  /** Whether the store was found under an epoch of another. */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  lost(epoch: Epoch): void {
    this.#own = new Set([epoch]);
  }

  /** Whether the store, which stands at `found`, may be claimed with `next`. */
  mayClaim(found: Epoch, next: Epoch): boolean {
    this.#isReplaced = this.#own?.has(found) === false;
    this.#own?.add(next);
    return !this.#isReplaced;
  }
}
