import { mixed, type Digest } from './digest.ts';
import { KeyBlock } from './key-block.ts';

/** A search reads a block from its start, so larger ones are split. */
const BLOCK_KEYS = 64;

/**
 * Every key of a state with the checksum of its record, in memory. LevelDB verifies nothing that it reads, and
 * decryption cannot notice a missing or an older record, so this index decides what exists.
 */
export class KeyIndex {
  /** In key order. Only a sole block can be empty. */
  #blocks = [new KeyBlock(0)];
  #version = 0;
  #records = 0;
  #sum = 0;

  get digest(): Digest {
    return { records: this.#records, sum: this.#sum };
  }

  /** The checksum of a record; undefined if there is none. */
  get(key: string): number | undefined {
    const bytes = Buffer.from(key);
    return this.#block(this.#find(bytes)).get(bytes);
  }

  set(key: string, checksum: number): void {
    const bytes = Buffer.from(key);
    const at = this.#find(bytes);
    this.#count(this.#withRoom(at, bytes).set(bytes, checksum), -1);
    this.#count(checksum, 1);
  }

  delete(key: string): void {
    const bytes = Buffer.from(key);
    const at = this.#find(bytes);
    const block = this.#writable(at);
    this.#count(block.delete(bytes), -1);
    if (block.count === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
  }

  /** The keys that are not before `from`, in the order of their bytes. The index must not change meanwhile. */
  *from(from: string): Generator<string, void> {
    const bytes = Buffer.from(from);
    for (let at = this.#find(bytes); at < this.#blocks.length; at++) yield* this.#block(at).from(bytes);
  }

  /** The keys as they are now, for a reader that takes several turns. Blocks are copied when they next change. */
  freeze(): Pick<KeyIndex, 'from' | 'get'> {
    const frozen = new KeyIndex();
    frozen.#blocks = [...this.#blocks];
    this.#version++;
    return frozen;
  }

  #count(checksum: number | undefined, sign: 1 | -1): void {
    if (checksum === undefined) return;
    this.#records += sign;
    this.#sum = (this.#sum + sign * mixed(checksum)) >>> 0;
  }

  /** The block that is to take a key. A state is loaded in key order, which leaves full blocks behind. */
  #withRoom(at: number, key: Buffer): KeyBlock {
    const block = this.#writable(at);
    if (block.count < BLOCK_KEYS) return block;
    const isLast = at === this.#blocks.length - 1 && block.endsBefore(key);
    const next = isLast ? new KeyBlock(this.#version, block.byteLength) : block.split();
    this.#blocks.splice(at + 1, 0, next);
    return isLast || !next.startsAfter(key) ? next : block;
  }

  #writable(at: number): KeyBlock {
    if (this.#block(at).version !== this.#version) this.#blocks[at] = this.#block(at).copy(this.#version);
    return this.#block(at);
  }

  #block(at: number): KeyBlock {
    return this.#blocks[at] as KeyBlock;
  }

  /** The last block that does not start after a key, or the first. */
  #find(key: Buffer): number {
    let low = 0;
    let high = this.#blocks.length - 1;
    // The last block is tried first, for loading.
    for (let middle = high; low < high; middle = (low + high + 1) >> 1) {
      if (this.#block(middle).startsAfter(key)) high = middle - 1;
      else low = middle;
    }
    return low;
  }
}
