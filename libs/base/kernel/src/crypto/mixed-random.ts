import { createHash } from 'node:crypto';
import { systemRandom } from './random.ts';
import type { Random } from './random.ts';
import { wipe } from './secret.ts';

/** Nonces and ids are as short, and no keys. */
const PLAIN_BYTES_MAX = 16;

/**
 * The system's chance, with that of another source mixed into what may be a key. Each byte of the system's is combined
 * by XOR with one of a stream that the other source began: who knows that stream knows nothing of the result, and who
 * foresees the system's bytes does not either.
 */
export class MixedRandom implements Random {
  readonly #system: Random;
  /** Replaced with each use: what it was is not to be found by what it is. */
  #state = new Uint8Array(0);

  constructor(system: Random = systemRandom) {
    this.#system = system;
  }

  /** Adds bytes of the other source to those that it gave before. */
  stir(bytes: Uint8Array): void {
    this.#become(createHash('sha256').update(this.#state).update(bytes).digest());
  }

  bytes(count: number): Uint8Array {
    const bytes = this.#system.bytes(count);
    if (count <= PLAIN_BYTES_MAX || this.#state.length === 0) return bytes;
    const stream = createHash('shake256', { outputLength: count }).update('stream').update(this.#state).digest();
    for (const [at, byte] of stream.entries()) bytes[at] = (bytes[at] ?? 0) ^ byte;
    wipe(stream);
    this.#become(createHash('sha256').update('next').update(this.#state).digest());
    return bytes;
  }

  uuid(): string {
    return this.#system.uuid();
  }

  below(below: number): number {
    return this.#system.below(below);
  }

  base62(length: number): string {
    return this.#system.base62(length);
  }

  #become(state: Uint8Array): void {
    wipe(this.#state);
    this.#state = new Uint8Array(state);
  }
}
