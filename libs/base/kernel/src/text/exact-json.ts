/** Parses JSON without changing its numbers. The web UI imports this file too, so it uses nothing of Node. */

/** `JSON.rawJSON` (ECMA-262, JSON.parse source text access) is newer than the types. */
const { rawJSON: rawJson, isRawJSON } = JSON as unknown as {
  rawJSON(text: string): RawJson;
  isRawJSON(value: unknown): boolean;
};

/** A number that JavaScript would write otherwise, kept as its text. `JSON.stringify` writes that text. */
export interface RawJson {
  readonly rawJSON: string;
}

export function isRawJson(value: unknown): value is RawJson {
  return typeof value === 'object' && value !== null && isRawJSON(value);
}

/**
 * Finds all numbers that may change: more than 15 digits, a point, an exponent, a negative zero. Texts may look like
 * one.
 */
const DELICATE_NUMBER = /(?:^|[:[,])\s*(?:-0|-?\d{16}|-?\d+[.eE])/;

/**
 * Parses JSON. Numbers that JavaScript would write otherwise (`12345678901234567890`, `1.50`, `-0`) become `RawJson`.
 *
 * @param mayChange whether there are such numbers, where the caller knows
 * @throws SyntaxError
 */
export function parseExactJson(text: string, mayChange = DELICATE_NUMBER.test(text)): unknown {
  if (!mayChange) return JSON.parse(text);
  try {
    const { marked, numbers } = markDelicate(text);
    return putBack(JSON.parse(marked), numbers);
  } catch (error) {
    // Says where the mistake is in the text as it came.
    JSON.parse(text);
    throw error;
  }
}

/** The same for a text of others, which should be an object. @returns undefined for all else, be it JSON or not */
export function jsonObjectIn(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value = parseExactJson(text);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value) && !isRawJson(value);
    return isObject ? (value as Readonly<Record<string, unknown>>) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/*
 * A reviver is called for each member. That takes 3 to 20 times as long as the code below, blocks the event loop on a
 * large body, and overflows the stack on a deep one. Instead, each number that may change is moved to a list, and
 * replaced in the text by its negated position in that list (-1, -2, …). The numbers that stay in the text are whole
 * and not negative, so the two kinds can be told apart after parsing.
 */

interface Marked {
  readonly marked: string;
  readonly numbers: readonly (number | RawJson)[];
}

const QUOTE = 0x22;
const PLUS = 0x2b;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const UPPER_E = 0x45;
const BACKSLASH = 0x5c;
const LOWER_E = 0x65;
/** Of so many digits each number is exact. */
const LENGTH_SAFE = 15;

const isDigit = (code: number): boolean => code >= ZERO && code <= NINE;

function markDelicate(text: string): Marked {
  const numbers: (number | RawJson)[] = [];
  let marked = '';
  let copied = 0;
  for (let at = 0; at < text.length;) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfJsonString(text, at);
    else if (code !== MINUS && !isDigit(code)) at++;
    else {
      const start = at;
      let isWhole = true;
      for (at++; at < text.length; at++) {
        const next = text.charCodeAt(at);
        if (isDigit(next)) continue;
        if (next !== POINT && next !== LOWER_E && next !== UPPER_E && next !== PLUS && next !== MINUS) break;
        isWhole = false;
      }
      if (isWhole && at - start <= LENGTH_SAFE && code !== MINUS) continue;
      numbers.push(exactNumber(text.slice(start, at)));
      marked += `${text.slice(copied, start)}-${String(numbers.length)}`;
      copied = at;
    }
  }
  return { marked: marked + text.slice(copied), numbers };
}

/** Characters that are read one by one before each search: a text of escaped quotes would begin one for each. */
const NEAR = 64;

/** @returns the index behind the quote that ends the text which begins at `start` */
export function endOfJsonString(text: string, start: number): number {
  for (let from = start + 1; ;) {
    for (const far = Math.min(from + NEAR, text.length); from < far; from++) {
      const code = text.charCodeAt(from);
      if (code === QUOTE) return from + 1;
      if (code === BACKSLASH) from++;
    }
    const end = text.indexOf('"', from);
    if (end === -1) return text.length;
    let before = end;
    while (text.charCodeAt(before - 1) === BACKSLASH) before--;
    // An even number of backslashes are so many characters of the text; an odd one takes the quote along.
    if ((end - before) % 2 === 0) return end + 1;
    from = end + 1;
  }
}

/** @throws SyntaxError for what is no number */
function exactNumber(source: string): number | RawJson {
  const value = Number(source);
  return String(value) === source ? value : rawJson(source);
}

/** Puts the numbers where their places are marked. A list of its own instead of recursion: the text may be deep. */
function putBack(parsed: unknown, numbers: Marked['numbers']): unknown {
  const root = [parsed];
  const waiting: (unknown[] | Record<string, unknown>)[] = [root];
  const visit = (value: unknown): unknown => {
    if (typeof value === 'number') return value < 0 ? numbers[-value - 1] : value;
    if (typeof value === 'object' && value !== null) waiting.push(value as Record<string, unknown>);
    return value;
  };
  for (let next = waiting.pop(); next; next = waiting.pop()) {
    if (Array.isArray(next)) {
      for (let index = 0; index < next.length; index++) next[index] = visit(next[index]);
    } else {
      for (const key of Object.keys(next)) if (typeof next[key] !== 'string') next[key] = visit(next[key]);
    }
  }
  return root[0];
}
