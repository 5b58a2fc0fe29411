/* Finds known values in a text, also where they are part of it or encoded. */
import { unescape } from 'node:querystring';

/** Shorter values can be guessed, and occur in other texts by chance. */
export const MIN_SEARCHED_LENGTH = 12;

/** Enough for a registry's credentials: base64 within JSON within base64. */
const DECODINGS_MAX = 3;
const HASHES = 1 << 18;
const LINE_BREAK = /\r?\n[ \t]*/g;
/** Both alphabets. 16 characters encode `MIN_SEARCHED_LENGTH` bytes. `{16,}` would overflow the stack in a long run. */
const BASE64_RUN = /[\w+/-]{16}[\w+/-]*/g;
/** What is left of decoded bytes without invalid UTF-8. Random bytes seldom have such a run. */
const READABLE_RUN = /[^\uFFFD]{12}[^\uFFFD]*/g;
const PERCENT_ESCAPE = /%[\da-f]{2}/i;
const JSON_ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/g;

/** Undoes the escapes of JSON strings, wherever they are in a text. */
export const withoutJsonEscapes = (text: string): string =>
  text.replace(JSON_ESCAPE, (escape) => JSON.parse(`"${escape}"`) as string);

function* base64Decodings(text: string, lengthMin: number): Generator<string> {
  for (const run of text.replace(LINE_BREAK, '').match(BASE64_RUN) ?? []) {
    // What precedes the encoded part may look like base64 too, so each alignment is tried.
    for (let offset = 0; offset < 4 && (run.length - offset) * 0.75 >= lengthMin; offset++)
      yield* Buffer.from(run.slice(offset), 'base64').toString().match(READABLE_RUN) ?? [];
  }
}

/** The results of undoing one encoding. */
function* decodings(text: string, lengthMin: number): Generator<string> {
  if (PERCENT_ESCAPE.test(text)) yield unescape(text);
  if (text.includes('\\')) yield withoutJsonEscapes(text);
  yield* base64Decodings(text, lengthMin);
}

/** Makes a value of several lines equal on all systems. */
export const withLineFeeds = (text: string): string => text.replaceAll('\r\n', '\n');

/**
 * A text, and what it says once percent-encoding, JSON's escapes and base64 are undone, up to three layers deep.
 * Lines end with a line feed alone. The time is linear in the length of the text.
 */
export const formsOf = (text: string): ReadonlySet<string> => formsOfLength(text, 0);

/** As `formsOf`, but it may leave out those that are shorter than `lengthMin`. No decoding makes a text longer. */
function formsOfLength(text: string, lengthMin: number): ReadonlySet<string> {
  const forms = new Set([withLineFeeds(text)]);
  let layer = [...forms];
  for (let depth = 0; depth < DECODINGS_MAX; depth++) {
    const known = forms.size;
    for (const form of layer) for (const decoded of decodings(form, lengthMin)) forms.add(withLineFeeds(decoded));
    layer = forms.size === known ? [] : [...forms].slice(known);
  }
  // An HTML form encodes a space as a plus sign.
  for (const form of [...forms]) if (form.includes('+')) forms.add(withLineFeeds(unescape(form.replaceAll('+', ' '))));
  return forms;
}

/** For a text, returns the test of whether a value counts that occurs at an index of one of its forms. */
export type MatchRule = (text: string) => (form: string, index: number, value: string) => boolean;

const always = (): boolean => true;
/** Accepts a value wherever it occurs. */
const anyMatches: MatchRule = () => always;

/** Searches texts for any number of values at once. The time does not grow with their number. */
export class ValueFinder {
  readonly #values = new Set<string>();
  /** The lengths of the values that begin alike. */
  readonly #lengthsByStart = new Map<string, Set<number>>();
  readonly #startLength: number;
  /** Of the shortest value. */
  readonly #lengthMin: number;
  /** By `#hashAt`: whether a value may begin there. It rules out most positions without making a string. */
  readonly #mayStart = new Uint8Array(HASHES);

  /** @param values none is empty, and their lines end as `withLineFeeds` leaves them */
  constructor(values: Iterable<string>) {
    for (const value of values) this.#values.add(value);
    this.#lengthMin = this.#values.values().reduce((min, { length }) => Math.min(min, length), Infinity);
    this.#startLength = Math.min(this.#lengthMin, MIN_SEARCHED_LENGTH);
    for (const value of this.#values) {
      const start = value.slice(0, this.#startLength);
      const lengths = this.#lengthsByStart.get(start) ?? new Set();
      this.#lengthsByStart.set(start, lengths.add(value.length));
      this.#mayStart[this.#hashAt(value, 0)] = 1;
    }
  }

  /** The values that a text holds in any of its forms. */
  valuesIn(text: string, rule = anyMatches): ReadonlySet<string> {
    const found = new Set<string>();
    if (text.length < this.#lengthMin) return found;
    const counts = rule(text);
    for (const form of formsOfLength(text, this.#lengthMin)) {
      for (let index = 0; index + this.#startLength <= form.length; index++) {
        if (this.#mayStart[this.#hashAt(form, index)] === 0) continue;
        const lengths = this.#lengthsByStart.get(form.slice(index, index + this.#startLength));
        if (!lengths) continue;
        for (const length of lengths) {
          const part = form.slice(index, index + length);
          if (this.#values.has(part) && counts(form, index, part)) found.add(part);
        }
      }
    }
    return found;
  }

  /** Of the first, the middle and the last character of what may be the start of a value. */
  #hashAt(text: string, index: number): number {
    const first = text.charCodeAt(index);
    const middle = text.charCodeAt(index + (this.#startLength >> 1));
    const last = text.charCodeAt(index + this.#startLength - 1);
    return ((first * 67 + middle) * 67 + last) % HASHES;
  }
}
