import { hasDotSegment } from '../source/dot-segments.ts';
import { SourceError } from '../source/source-error.ts';
import type { Source } from '../source/source.ts';
import { parseEntry } from '../source/unpack.ts';

/** Where a namespace has the records of those right below it. */
export const NAMESPACES = 'core/namespaces/';

interface ReadOptions {
  /** Another entry refers to it, so a running source may have written it since the keys were listed. */
  readonly isReferenced?: boolean;
}

/**
 * The entries of one place of the source, by keys relative to it. It notes which were read: all others are in the
 * report.
 */
export class Entries {
  readonly #source: Source;
  readonly #prefix: string;
  /** For each key of the source, whether it was read. */
  readonly #read: Uint8Array;

  constructor(source: Source, prefix = '', read: Uint8Array = new Uint8Array(source.keys.length)) {
    this.#source = source;
    this.#prefix = prefix;
    this.#read = read;
  }

  within(prefix: string): Entries {
    return new Entries(this.#source, this.#prefix + prefix, this.#read);
  }

  /** Keys that begin so, in their order. */
  *keys(below = ''): Generator<string> {
    const { keys } = this.#source;
    const prefix = this.#prefix + below;
    for (let at = firstFrom(keys, prefix); keys[at]?.startsWith(prefix); at++)
      yield (keys[at] ?? '').slice(this.#prefix.length);
  }

  has(key: string): boolean {
    const { keys } = this.#source;
    return keys[firstFrom(keys, this.#prefix + key)] === this.#prefix + key;
  }

  /** Those that nothing read so far; they count as read from then on. */
  *takeUnread(): Generator<string> {
    let at = firstFrom(this.#source.keys, this.#prefix) - 1;
    for (const key of this.keys()) {
      if (this.#read[++at] === 1) continue;
      this.#read[at] = 1;
      yield key;
    }
  }

  /** Those with `..` in their keys stay unread: nothing can have such a path here. @throws SourceError `unreadable` */
  async bytes(key: string, { isReferenced = false }: ReadOptions = {}): Promise<Uint8Array | undefined> {
    if (hasDotSegment(this.#prefix + key)) return undefined;
    // File storage lists a key without the slash at its end, but only the whole key decrypts the entry.
    const listed = [key, key.replace(/\/$/, '')].find((each) => this.has(each));
    if (listed !== undefined) this.#read[firstFrom(this.#source.keys, this.#prefix + listed)] = 1;
    else if (!isReferenced || !this.#source.running) return undefined;
    return this.#source.get(this.#prefix + key);
  }

  /**
   * All entries in JSON whose keys begin so, with the rest of their keys.
   *
   * @throws SourceError `unreadable`
   */
  async *each<T>(below = ''): AsyncGenerator<readonly [name: string, entry: T]> {
    for (const key of this.keys(below)) {
      const entry = await this.json<T>(key);
      if (entry) yield [key.slice(below.length), entry];
    }
  }

  /**
   * An entry in JSON; the form is that which the source's program writes.
   *
   * @throws SourceError `unreadable`, which names the entry
   */
  async json<T>(key: string, options?: ReadOptions): Promise<T | undefined> {
    const bytes = await this.bytes(key, options);
    try {
      return bytes && (parseEntry(bytes) as T);
    } catch (cause) {
      if (!(cause instanceof SourceError)) throw cause;
      throw new SourceError('unreadable', `${this.#prefix}${key}: ${cause.message}`, { cause });
    }
  }
}

/** Where the keys from a text on begin. */
function firstFrom(keys: readonly string[], text: string): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') < text) low = middle + 1;
    else high = middle;
  }
  return low;
}
