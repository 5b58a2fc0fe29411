import { assert } from '@coffer/kernel';
import { mixed, type Digest } from './digest.ts';
import { INDEXED_KEY_BYTES_MAX, KeyBlock } from './key-block.ts';

/** A search reads a block from its start, so larger ones are split. */
const BLOCK_KEYS = 64;
const CHARACTER_BYTES_MAX = 4;

/** Allocating a buffer for each key would take longer than the search. */
const keyBuffer = Buffer.allocUnsafeSlow(INDEXED_KEY_BYTES_MAX + CHARACTER_BYTES_MAX);

/** Returns a key's UTF-8, which is valid until the next call. A truncated key is still longer than any indexed one. */
function encodeKey(key: string): Uint8Array {
  return new Uint8Array(keyBuffer.buffer, 0, keyBuffer.write(key));
}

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
    const bytes = encodeKey(key);
    return this.#block(this.#find(bytes)).get(bytes);
  }

  set(key: string, checksum: number): void {
    const bytes = encodeKey(key);
    assert(bytes.length <= INDEXED_KEY_BYTES_MAX, 'a key fits into the index');
    const at = this.#find(bytes);
    this.#count(this.#withRoom(at, bytes).set(bytes, checksum), -1);
    this.#count(checksum, 1);
  }

  /**
   * Returns a function that fills this empty index without searching. It takes keys in the order of their bytes, and
   * returns false for one that is out of order. Nothing else may change the index meanwhile.
   */
  appender(): (key: string, checksum: number) => boolean {
    assert(this.#records === 0, 'only an empty index is filled');
    const previous = new Uint8Array(INDEXED_KEY_BYTES_MAX);
    let previousLength = 0;
    return (key, checksum) => {
      const bytes = encodeKey(key);
      let shared = 0;
      while (shared < previousLength && shared < bytes.length && previous[shared] === bytes[shared]) shared++;
      const previousByte = shared < previousLength ? (previous[shared] as number) : -1;
      if (this.#records > 0 && (bytes[shared] ?? -1) <= previousByte) return false;
      const last = this.#writable(this.#blocks.length - 1);
      if (last.count === BLOCK_KEYS) this.#blocks.push(new KeyBlock(this.#version, last.byteLength));
      this.#block(this.#blocks.length - 1).append(bytes, shared, checksum);
      this.#count(checksum, 1);
      previous.set(bytes);
      previousLength = bytes.length;
      return true;
    };
  }

  delete(key: string): void {
    const bytes = encodeKey(key);
    const at = this.#find(bytes);
    const block = this.#writable(at);
    this.#count(block.delete(bytes), -1);
    if (block.count === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
  }

  /** The keys that are not before `from`, in the order of their bytes. The index must not change meanwhile. */
  *from(from: string): Generator<string, void> {
    let start = from;
    let at = this.#find(encodeKey(start));
    // A list of subfolders takes only one key from each call, so the runs that are decoded begin short.
    for (let limit = 1; at < this.#blocks.length; limit = Math.min(limit * 4, BLOCK_KEYS + 1)) {
      const keys = this.#block(at).keys(encodeKey(start), limit);
      yield* keys;
      if (keys.length < limit) at++;
      else start = `${keys.at(-1) as string}\0`;
    }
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
  #withRoom(at: number, key: Uint8Array): KeyBlock {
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
  #find(key: Uint8Array): number {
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
