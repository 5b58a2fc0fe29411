import { parseExactJson } from '@coffer/kernel/exact-json';

const STRING = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g;

/**
 * Parses JSON as `parseExactJson` does, but also in a browser whose V8 mistakes a key with an escape for one that it
 * parsed earlier, such as "a\n" for "a\\". To avoid that bug, each key is parsed by itself, and its index stands in
 * for it while the rest is parsed.
 *
 * @throws SyntaxError
 */
export function parseExact(text: string): unknown {
  const parsed = parseExactJson(text);
  if (!text.includes('\\')) return parsed;
  const keys: string[] = [];
  const numbered = text.replaceAll(STRING, (whole, literal: string, colon: string | undefined) => {
    if (colon === undefined) return whole;
    keys.push(JSON.parse(literal) as string);
    return `"${String(keys.length - 1)}":`;
  });
  return restoreKeys(parseExactJson(numbered), keys);
}

function restoreKeys(value: unknown, keys: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => restoreKeys(item, keys));
  // Only a number that is kept as its text has no prototype.
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([index, member]) => [keys[Number(index)] ?? index, restoreKeys(member, keys)]),
  );
}

/** A value as a person reads it: texts as they are, all else as JSON. */
export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value, undefined, 2);

const keyCount = (json: string): number => [...json.matchAll(STRING)].filter(([, , colon]) => colon).length;

/** Whether parsing would drop a value, because an object has its key twice. @throws SyntaxError */
export const hasDuplicateKey = (json: string): boolean => keyCount(JSON.stringify(parseExact(json))) < keyCount(json);
