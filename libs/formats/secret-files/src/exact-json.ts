/** What newer engines have beside the usual `JSON` (ECMAScript's proposal "JSON.parse source text access"). */
interface ExactJson {
  readonly rawJSON?: (text: string) => object;
}

type Reviver = (this: unknown, key: string, value: unknown, context?: { readonly source?: string }) => unknown;

const keepNumber: Reviver = (_, value, context) => {
  const { rawJSON } = JSON as ExactJson;
  const source = context?.source;
  return typeof value === 'number' && source !== undefined && rawJSON && String(value) !== source
    ? rawJSON(source)
    : value;
};

const STRING = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g;

/** As `JSON.parse`; numbers that JavaScript cannot hold stay as they were written. @throws SyntaxError */
export function parseExact(text: string): unknown {
  const parsed: unknown = JSON.parse(text, keepNumber);
  if (!text.includes('\\')) return parsed;
  // V8 can mistake a key with an escape for one that it parsed earlier, such as "a\n" for "a\\". So the keys are
  // replaced by their positions, and parsed one by one.
  const keys: string[] = [];
  const numbered = text.replaceAll(STRING, (whole, literal: string, colon: string | undefined) =>
    colon === undefined ? whole : `"${String(keys.push(JSON.parse(literal) as string) - 1)}":`,
  );
  const restore: Reviver = (key, value, context) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).map(([at, each]) => [keys[Number(at)] ?? at, each]))
      : keepNumber(key, value, context);
  return JSON.parse(numbered, restore);
}

/** A value as a person reads it: texts as they are, all else as JSON. */
export const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : JSON.stringify(value, undefined, 2);

const keyCount = (json: string): number => [...json.matchAll(STRING)].filter(([, , colon]) => colon).length;

/** Whether parsing would drop a value, because an object has its key twice. @throws SyntaxError */
export const hasDuplicateKey = (json: string): boolean => keyCount(JSON.stringify(parseExact(json))) < keyCount(json);
