import type { KeyRange, ListOptions } from '@coffer/storage';
import { endOfFolder, nameIn, startOfListing } from './listing.ts';

const KEYS_PAGE_MAX = 256;
const KEYS_PAGE_FIRST = 32;

export interface KeyPage<State> {
  readonly keys: readonly Buffer[];
  readonly more: boolean;
  readonly state: State;
}

/**
 * Tells keys from `from` (inclusive) to `to` (exclusive; undefined: to the last one), at most `limit`.
 *
 * @param state of the page before; undefined for the first
 */
export type KeyPages<State> = (
  from: Buffer,
  to: Buffer | undefined,
  limit: number,
  state: State | undefined,
) => Promise<KeyPage<State>>;

/** Answers one question about keys, page by page, leaving out what lies between; pages grow while nothing does. */
export class KeyWalk<State> {
  readonly #pages: KeyPages<State>;
  #page: readonly Buffer[] = [];
  #at = 0;
  #more = true;
  #limit = KEYS_PAGE_FIRST;
  #state: State | undefined;

  constructor(pages: KeyPages<State>) {
    this.#pages = pages;
  }

  /** Of the last page; undefined where none was needed. */
  get state(): State | undefined {
    return this.#state;
  }

  /** As `Reader.list`. */
  async list(prefix: string, { after, limit = Number.POSITIVE_INFINITY }: ListOptions): Promise<string[]> {
    const end = endOfFolder(prefix);
    const names: string[] = [];
    let at: Buffer = startOfListing(prefix, after);
    while (names.length < limit) {
      const key = await this.#next(at, end);
      if (key === undefined) break;
      const name = nameIn(prefix, key);
      names.push(name);
      // A folder is left behind whole: '0' follows '/'.
      at = name.endsWith('/') ? Buffer.from(`${prefix}${name.slice(0, -1)}0`) : behind(key);
    }
    return names;
  }

  /** As `Reader.keys`. */
  async keys({ from, to, limit = Number.POSITIVE_INFINITY }: KeyRange): Promise<string[]> {
    const end = Buffer.from(to);
    const keys: string[] = [];
    let at: Buffer = Buffer.from(from);
    while (keys.length < limit) {
      const key = await this.#next(at, end);
      if (key === undefined) break;
      keys.push(key.toString());
      at = behind(key);
    }
    return keys;
  }

  /** The first key that is not before `from`, which never goes back. */
  async #next(from: Buffer, end: Buffer | undefined): Promise<Buffer | undefined> {
    for (;;) {
      for (; this.#at < this.#page.length; this.#at++) {
        const key = this.#page[this.#at] as Buffer;
        if (key.compare(from) >= 0) return key;
      }
      if (!this.#more || (end && from.compare(end) >= 0)) return undefined;
      const last = this.#page.at(-1);
      const skipped = last !== undefined && from.compare(behind(last)) > 0;
      this.#limit = skipped ? KEYS_PAGE_FIRST : Math.min(this.#limit * 2, KEYS_PAGE_MAX);
      const { keys, more, state } = await this.#pages(from, end, this.#limit, this.#state);
      this.#page = keys;
      this.#at = 0;
      this.#more = more;
      this.#state = state;
    }
  }
}

/** The first key that can follow one. */
const behind = (key: Buffer): Buffer => Buffer.concat([key, Buffer.of(0)]);
