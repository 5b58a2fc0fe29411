import { isPromise } from '@coffer/kernel';
import type { Barrier } from '@coffer/barrier';
import { termOf } from '@coffer/barrier/envelope';
import { RecordRing } from './record-ring.ts';

/** A larger record costs a thread more to copy than it saves, and pushes out many others, in bytes. */
const RECORD_BYTES_MAX = 32 * 1024;
/** A smaller ring would overwrite records before their drafts come back, in bytes. */
const RING_BYTES_MIN = 1024 * 1024;

/** Keeps in a `RecordRing` what threads need for their drafts. All that is found there is what the store holds. */
export class SharedRecords {
  readonly #barrier: Pick<Barrier, 'subscribe' | 'envelopeOf'>;
  readonly #bytes: number;
  /** It takes memory, and follows the store, from the first record on: most nodes never pay for it. */
  #ring: RecordRing | undefined;
  #unsubscribe: (() => void) | undefined;
  #closed = false;

  /** @param bytes of the ring */
  constructor(barrier: Pick<Barrier, 'subscribe' | 'envelopeOf'>, bytes: number) {
    this.#barrier = barrier;
    this.#bytes = bytes;
  }

  /** For a thread's `RecordRing`. Undefined: there is too little room, or it is closed. */
  open(): SharedArrayBuffer | undefined {
    if (this.#closed || this.#bytes < RING_BYTES_MIN) return undefined;
    this.#ring ??= RecordRing.of(this.#bytes);
    return this.#ring.memory;
  }

  /**
   * Lets threads find a record, or that there is none. Not one that is large.
   *
   * @param term of the key that they have
   * @throws as `Barrier.envelopeOf`
   */
  share(key: string, term: number): void {
    const ring = this.#ring;
    const found = ring?.find(key);
    // With another stamp it would void the drafts that are made from it.
    if (!ring || (found && (!found.envelope || termOf(found.envelope) === term))) return;
    this.#unsubscribe ??= this.#barrier.subscribe(({ keys, everything }) => {
      if (everything) ring.clear();
      for (const changed of keys) ring.remove(changed);
    });
    const envelope = this.#barrier.envelopeOf(key);
    // It would be of an earlier state. Stores that answer so are not asked: see `Barrier.lendKey`.
    if (isPromise(envelope)) throw new Error('the store does not answer at once');
    if ((envelope?.length ?? 0) <= RECORD_BYTES_MAX) ring.put(key, envelope);
  }

  /** See `RecordRing.holds`. */
  holds(key: string, stamp: number): boolean {
    return this.#ring?.holds(key, stamp) ?? false;
  }

  close(): void {
    this.#closed = true;
    this.#unsubscribe?.();
    this.#ring = undefined;
  }
}
