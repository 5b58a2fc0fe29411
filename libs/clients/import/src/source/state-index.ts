import { readMessage, stateEntry } from './message.ts';
import { SourceError } from './source-error.ts';

/** Where an entry lies in the state, in bytes. */
interface Place {
  readonly at: number;
  readonly length: number;
}

/** No entry is larger: Raft takes none of more than some megabytes. */
const ENTRY_BYTES_MAX = 256 * 1024 * 1024;
const LENGTH_BYTES_MAX = 5;

/** Finds the entries of a state that comes in pieces: each is a message behind its length. */
export class StateIndex {
  readonly #places = new Map<string, Place>();
  #rest: Uint8Array = new Uint8Array();
  /** Where the rest begins. */
  #at = 0;

  /** @throws SourceError `unreadable` */
  add(piece: Uint8Array): void {
    const bytes = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    let start = 0;
    for (;;) {
      const length = lengthAt(bytes, start);
      if (!length || length.end + length.value > bytes.length) break;
      const { key } = readMessage(stateEntry, bytes.subarray(length.end, length.end + length.value));
      this.#places.set(key, { at: this.#at + length.end, length: length.value });
      start = length.end + length.value;
    }
    this.#at += start;
    this.#rest = Uint8Array.from(bytes.subarray(start));
  }

  /** @throws SourceError `unreadable` where it ends within an entry */
  end(): void {
    if (this.#rest.length > 0) throw new SourceError('unreadable', 'the snapshot ends within an entry');
  }

  keys(): readonly string[] {
    return [...this.#places.keys()].sort();
  }

  placeOf(key: string): Place | undefined {
    return this.#places.get(key);
  }
}

/** @returns undefined where more bytes are needed @throws SourceError `unreadable` */
function lengthAt(bytes: Uint8Array, start: number): { readonly value: number; readonly end: number } | undefined {
  let value = 0;
  for (let count = 0; count < LENGTH_BYTES_MAX; count++) {
    const byte = bytes[start + count];
    if (byte === undefined) return undefined;
    value += (byte & 0x7f) * 2 ** (7 * count);
    if (value > ENTRY_BYTES_MAX) break;
    if (byte < 0x80) return { value, end: start + count + 1 };
  }
  throw new SourceError('unreadable', 'the snapshot has an unknown format: expected Vault or OpenBao entries');
}
