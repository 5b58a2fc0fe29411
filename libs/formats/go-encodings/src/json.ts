import { isRawJson, jsonEscape } from '@coffer/kernel';

/**
 * Data as Go has it: maps, whose keys Vault's clients print in the order of their bytes. Objects keep the order of
 * their keys, as Go's structures do; `Map` is needed since objects put keys such as "10" before all others.
 */
export function sortedMaps(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortedMaps);
  if (typeof value !== 'object' || value === null || isRawJson(value)) return value;
  const entries = value instanceof Map ? [...(value as ReadonlyMap<string, unknown>)] : Object.entries(value);
  return new Map(entries.sort(([a], [b]) => byBytes(a, b)).map(([key, inner]) => [key, sortedMaps(inner)]));
}

/** UTF-16 orders some characters otherwise than UTF-8 does. */
const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

/** Members of an object or a map, in their order. */
export const membersOf = (value: object): readonly (readonly [string, unknown])[] =>
  value instanceof Map ? [...(value as ReadonlyMap<string, unknown>)] : Object.entries(value);

/** What Go escapes in JSON; signs of HTML unless it is told not to. */
const ESCAPED = { html: /[<>&\u2028\u2029]/g, plain: /[\u2028\u2029]/g } as const;

/** JSON as Go writes it: safe within HTML, two spaces for each level. */
export const prettyJson = (value: unknown, safeFor: keyof typeof ESCAPED = 'html'): string =>
  write(value, '\n', ESCAPED[safeFor]);

/** The same on one line. */
export const shortJson = (value: unknown, safeFor: keyof typeof ESCAPED = 'html'): string =>
  write(value, '', ESCAPED[safeFor]);

/** @param lineEnd a line end with the indentation of this level, or '' for one line */
function write(value: unknown, lineEnd: string, escaped: RegExp): string {
  if (typeof value !== 'object' || value === null || isRawJson(value))
    return (JSON.stringify(value) ?? 'null').replaceAll(escaped, jsonEscape);
  const inner = lineEnd && `${lineEnd}  `;
  const isList = Array.isArray(value);
  const items = isList
    ? value.map((item) => write(item, inner, escaped))
    : membersOf(value)
        .filter(([, member]) => member !== undefined)
        .map(([key, member]) => `${write(key, '', escaped)}:${lineEnd && ' '}${write(member, inner, escaped)}`);
  const [open, close] = isList ? '[]' : '{}';
  return items.length === 0
    ? `${String(open)}${String(close)}`
    : `${String(open)}${inner}${items.join(`,${inner}`)}${lineEnd}${String(close)}`;
}
