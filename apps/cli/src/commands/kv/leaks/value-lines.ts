/* Finds the lines of a file that hold known values. */
import { ValueFinder, formsOf } from '@coffer/byte-tools';
import { textsOf } from './file-texts.ts';

/** Fewer letters and digits say too little once their punctuation is gone. */
const ALPHANUMERIC_LENGTH_MIN = 32;
/** A text is searched in windows, since all forms of a window are in memory at once. */
const WINDOW_LENGTH = 1024 * 1024;
/** Windows overlap by this many times the longest value, which leaves room for its encodings. */
const OVERLAP_FACTOR = 16;

export interface Occurrence {
  readonly value: string;
  /** From 1. That of the beginning, if it spans several. */
  readonly line: number;
}

/** What stays of a value of several lines when it is indented, quoted line by line, commented out or joined. */
const alphanumeric = (text: string): string => text.replace(/\\[nr]|[^A-Za-z\d\\]+|\\/g, '');

/** The least number from 1 to `max` that passes the test. `max` does, and so do all that follow one that does. */
function leastPassing(max: number, passes: (count: number) => boolean): number {
  let [low, high] = [1, max];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (passes(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

export class ValueLines {
  readonly #finder: ValueFinder;
  readonly #overlap: number;
  /** The values of several lines, each with its letters and digits. */
  readonly #multiline: readonly (readonly [value: string, alphanumeric: string])[];

  /** @param values as for `ValueFinder` */
  constructor(values: readonly string[]) {
    this.#finder = new ValueFinder(values);
    const longest = values.reduce((max, { length }) => Math.max(max, length), 0);
    this.#overlap = Math.min(longest * OVERLAP_FACTOR, WINDOW_LENGTH + longest);
    this.#multiline = values
      .filter((value) => value.includes('\n'))
      .map((value) => [value, alphanumeric(value)] as const)
      .filter(([, letters]) => letters.length >= ALPHANUMERIC_LENGTH_MIN);
  }

  /** The values that a text holds in any form. */
  valuesIn(text: string): ReadonlySet<string> {
    const found = new Set<string>();
    for (let start = 0; start < text.length; start += WINDOW_LENGTH) {
      const window = text.slice(start, start + WINDOW_LENGTH + this.#overlap);
      for (const value of [...this.#finder.valuesIn(window), ...this.#reformattedIn(window)]) found.add(value);
    }
    return found;
  }

  *#reformattedIn(text: string): Generator<string> {
    if (this.#multiline.length === 0) return;
    for (const form of formsOf(text)) {
      const formLetters = alphanumeric(form);
      for (const [value, letters] of this.#multiline) if (formLetters.includes(letters)) yield value;
    }
  }

  /** Each line with a value. Of a value that always spans several lines, only the first occurrence is returned. */
  occurrencesIn(content: Buffer): readonly Occurrence[] {
    return textsOf(content).flatMap((text) => {
      const values = [...this.valuesIn(text)];
      return values.length === 0 ? [] : locate(values, text.split('\n'));
    });
  }
}

/** @param values each is in the text that these lines make up */
function locate(values: readonly string[], lines: readonly string[]): readonly Occurrence[] {
  const search = new ValueLines(values);
  const occurrences = lines.flatMap((text, index) =>
    Array.from(search.valuesIn(text), (value) => ({ value, line: index + 1 })),
  );
  const located = new Set(occurrences.map(({ value }) => value));
  const spanning = values.filter((value) => !located.has(value));
  return [...occurrences, ...spanning.map((value) => ({ value, line: firstLineOf(value, lines) }))];
}

function firstLineOf(value: string, lines: readonly string[]): number {
  const search = new ValueLines([value]);
  const isBetween = (start: number, end: number): boolean =>
    search.valuesIn(lines.slice(start, end).join('\n')).has(value);
  const end = leastPassing(lines.length, (count) => isBetween(0, count));
  const lineCount = leastPassing(end, (count) => isBetween(end - count, end));
  return end - lineCount + 1;
}
