/* Finds the lines of a file that hold known values. */
import { ValueFinder, formsOf } from '@coffer/byte-tools';

/** Fewer letters and digits say too little once their punctuation is gone. */
const ALPHANUMERIC_LENGTH_MIN = 32;

export interface Occurrence {
  readonly value: string;
  /** From 1. That of the beginning, if it spans several. */
  readonly line: number;
}

/** What stays of a value of several lines when it is indented, quoted line by line, commented out or joined. */
const alphanumeric = (text: string): string => text.replace(/\\[nr]|[^\p{L}\d]/gu, '');

/** Text in UTF-16 has zero bytes, with or without a byte order mark, and may be part of a binary file. */
function textsOf(content: Buffer): readonly string[] {
  const encodings = content.includes(0) ? ['utf-8', 'utf-16le', 'utf-16be'] : ['utf-8'];
  return encodings.map((encoding) => new TextDecoder(encoding).decode(content));
}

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
  /** The values of several lines, each with its letters and digits. */
  readonly #multiline: readonly (readonly [value: string, alphanumeric: string])[];

  /** @param values as for `ValueFinder` */
  constructor(values: readonly string[]) {
    this.#finder = new ValueFinder(values);
    this.#multiline = values
      .filter((value) => value.includes('\n'))
      .map((value) => [value, alphanumeric(value)] as const)
      .filter(([, letters]) => letters.length >= ALPHANUMERIC_LENGTH_MIN);
  }

  /** The values that a text holds in any form. */
  valuesIn(text: string): ReadonlySet<string> {
    const found = new Set(this.#finder.valuesIn(text));
    if (this.#multiline.length === 0) return found;
    for (const form of formsOf(text)) {
      const formLetters = alphanumeric(form);
      for (const [value, letters] of this.#multiline) if (formLetters.includes(letters)) found.add(value);
    }
    return found;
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
