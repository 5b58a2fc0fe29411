/** The data of a secret. Numbers that JavaScript cannot hold are `JSON.rawJSON`. */
export type Values = Readonly<Record<string, unknown>>;

/** Whether it is a JSON object. Raw JSON has no prototype. */
export const isObject = (value: unknown): value is Values => value instanceof Object && !Array.isArray(value);

/** Control and invisible characters, and `##[`, which starts a command anywhere in a line of GitHub Actions' log. */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|#(?=#\[)/gu;

/** A line with nothing that a terminal or a CI runner would act on, and nothing invisible. */
export const displayLine = (line: string): string =>
  line.replaceAll(UNSAFE, (char) =>
    char.replaceAll(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );

/** The same for a value, as JSON. */
export const displayJson = (value: unknown): string => displayLine(JSON.stringify(value));

/** The same for each line of a text. */
export const displayLines = (text: string): readonly string[] =>
  text === ''
    ? []
    : text
        .replace(/\r?\n$/, '')
        .replaceAll('\t', '  ')
        .split(/\r?\n/)
        .map(displayLine);

/** Whether a key has only letters, digits, `_`, `.` and `-`. */
export const isPlainKey = (key: string): boolean => /^[\p{L}\p{N}_.-]+$/u.test(key);

/** A key for a table or a message; in quotes unless it is plain. */
export const displayKey = (key: string): string => (isPlainKey(key) ? key : displayJson(key));

/** The strings and the texts of exact numbers in a value, at any depth. */
export function stringsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}

/** The secret in the `data` of a response, if that is a read of KV version 2 and has nothing else. */
export function versionedSecretIn({ data, metadata, ...others }: Values): Values | undefined {
  const hasVersion = ['version', 'created_time', 'destroyed'].every((name) => Object.hasOwn(metadata ?? {}, name));
  return hasVersion && Object.keys(others).length === 0 && data && typeof data === 'object' ? { ...data } : undefined;
}
