import type { AesGcmBarrier, SealStatus, SealManager } from '@coffer/barrier';
import { isPromise, whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { inTime } from '../in-time.ts';

/** How long a node that knows its seal waits for the storage to confirm it, in milliseconds. */
const SEAL_MS_MAX = 500;

/** The status of a node's seal, told also while the storage does not answer: that has changed nothing. */
export class KnownSeal {
  readonly #seal: SealManager;
  readonly #barrier: AesGcmBarrier;
  readonly #clock: Clock;
  /** As it was last read. */
  #last: SealStatus | undefined;

  constructor(seal: SealManager, barrier: AesGcmBarrier, clock: Clock) {
    this.#seal = seal;
    this.#barrier = barrier;
    this.#clock = clock;
  }

  /** @throws StorageError where it was never read, BarrierError for a sealed node whose record is damaged */
  status(): MaybePromise<SealStatus> {
    try {
      const status = whenReady(this.#seal.status(), (read) => this.#confirm(read));
      if (!isPromise(status)) return status;
      const soon = this.#last ? inTime(status, SEAL_MS_MAX, this.#clock) : status;
      return soon.catch((error: unknown) => this.#asKnown(error));
    } catch (error) {
      return this.#asKnown(error);
    }
  }

  /** An unsealed node goes by what it knows where the record is gone. */
  #confirm(read: SealStatus): SealStatus {
    if (!read.initialized && !read.sealed && this.#last) return this.#last;
    return (this.#last = read);
  }

  /** For an unsealed node, a record that cannot be read has changed nothing either. */
  #asKnown(error: unknown): SealStatus {
    const { sealed } = this.#barrier;
    if (!this.#last || (sealed && !(error instanceof StorageError))) throw error;
    return { ...this.#last, sealed };
  }
}
