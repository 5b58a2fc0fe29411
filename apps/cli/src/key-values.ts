import { existsSync } from 'node:fs';
import { exactNumber, parseExactJson } from '@coffer/api-client';
import {
  decodeText,
  decodeValue,
  describeInvalidJson,
  jsonLosses,
  lossWarning,
  readFailureOf,
  readLimited,
} from '@coffer/kernel';
import { NESTED_TOO_DEEPLY, isNestedTooDeeply } from '@coffer/kernel/nesting';
import { UsageError } from './flags.ts';
import type { Printer } from './output/printer.ts';
import type { ReadInput } from './standard-input.ts';

/**
 * Data on the command line: `key=value`, `key=@file`, `key=-` (standard input), `@file` and `-` (JSON), `key=\\@value`
 * for a value that begins with `@`. The same key several times is a list. Numbers in JSON stay as they were written.
 *
 * @throws UsageError in Vault's words
 */
export function parseKeyValues(
  args: readonly string[],
  { readInput, print }: { readonly readInput: ReadInput; readonly print: Pick<Printer, 'error'> },
): Record<string, unknown> {
  const data = new Map<string, unknown>();
  let consumed = false;
  const input: ReadInput = (decode) => {
    if (consumed) throw new UsageError('stdin already consumed');
    consumed = true;
    return readInput(decode);
  };
  for (const [index, arg] of args.entries()) {
    try {
      const json = jsonOf(arg, input);
      if (json === undefined) addPair(data, arg, input);
      else addJson(data, json, print);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      // A word after a pair may be the rest of a password with a space.
      const isLoose = index > 0 && !/^(-$|@)|=/.test(arg);
      throw new UsageError(
        `Failed to parse K=V data: invalid key/value pair ${isLoose ? `number ${String(index + 1)}` : JSON.stringify(shown(arg))}: ${error.message}`,
      );
    }
  }
  return Object.fromEntries([...data].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** What is no text becomes one, as Vault's clients have it. @throws UsageError for lists and maps */
export function textsOf(data: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => {
      if (typeof value === 'boolean') return [key, value ? '1' : '0'];
      if (value === null) return [key, ''];
      if (typeof value === 'object' && exactNumber(value) === undefined)
        throw new UsageError(
          `Failed to parse K=V data: failed to convert values to strings: '${key}': expected a string, a number or a boolean, got ${Array.isArray(value) ? 'several values' : 'a map'}`,
        );
      return [key, exactNumber(value) ?? String(value)];
    }),
  );
}

/** The value may be a secret: an error shows where it came from, or its key alone. */
function shown(arg: string): string {
  const equals = arg.indexOf('=');
  if (equals === -1) return arg;
  const value = arg.slice(equals + 1);
  return value === '-' || isFile(value) || isFile(arg) ? arg : `${arg.slice(0, equals)}=…`;
}

const isFile = (text: string): boolean => text.startsWith('@') && existsSync(text.slice(1));

/** Undefined for a pair. `@name=value` is one, unless there is such a file. */
function jsonOf(arg: string, input: ReadInput): string | undefined {
  if (arg === '-') return input();
  return isFile(arg) || /^@[^=]*$/.test(arg) ? readText(arg.slice(1), decodeText) : undefined;
}

function addPair(data: Map<string, unknown>, arg: string, input: ReadInput): void {
  if (arg === '') return;
  const equals = arg.indexOf('=');
  if (equals === -1) throw new UsageError('format must be key=value');
  add(data, arg.slice(0, equals), valueOf(arg.slice(equals + 1), input));
}

function add(data: Map<string, unknown>, key: string, value: unknown): void {
  const before = data.get(key);
  data.set(
    key,
    !data.has(key) ? value : Array.isArray(before) ? [...(before as readonly unknown[]), value] : [before, value],
  );
}

/** A value as it is, `@file`, or `-` (standard input). @throws UsageError */
export function valueOf(text: string, input: ReadInput): string {
  if (text === '-') return input(decodeValue);
  if (text.startsWith('@')) {
    try {
      return decodeValue(readLimited(text.slice(1)));
    } catch (error) {
      // What names no file may be a password.
      throw new UsageError(
        isFile(text)
          ? `error reading file: open ${text.slice(1)}: ${readFailureOf(error)}`
          : `error reading file: ${readFailureOf(error)}. A value that starts with @ names a file; write \\@ for a literal @`,
      );
    }
  }
  return text.startsWith('\\@') ? text.slice(1) : text;
}

function addJson(data: Map<string, unknown>, text: string, print: Pick<Printer, 'error'>): void {
  if (text.trim() === '') throw new UsageError('EOF');
  let parsed: unknown;
  try {
    parsed = parseExactJson(text);
  } catch (error) {
    if (error instanceof RangeError) throw new UsageError(`the JSON is ${NESTED_TOO_DEEPLY}`);
    if (!(error instanceof SyntaxError)) throw error;
    throw new UsageError(`expected a JSON object, but it is ${describeInvalidJson(text)}`);
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed) || exactNumber(parsed) !== undefined)
    throw new UsageError('expected a JSON object');
  if (isNestedTooDeeply(parsed)) throw new UsageError(`the JSON is ${NESTED_TOO_DEEPLY}`);
  // The server will not see duplicates. It does see unpaired surrogates, and warns of them itself.
  const losses = jsonLosses(text);
  if (losses.some(({ kind }) => kind === 'duplicate')) print.error(`WARNING! ${lossWarning(losses)}`);
  for (const [key, value] of Object.entries(parsed)) data.set(key, value);
}

/** @throws UsageError */
export function readText(path: string, decode: (bytes: Buffer) => string): string {
  try {
    return decode(readLimited(path));
  } catch (error) {
    throw new UsageError(`error reading file: open ${path}: ${readFailureOf(error)}`);
  }
}

/** The code of a system error (`ENOENT`), wherever it was made; '' for other failures. */
export const codeOf = (error: unknown): string =>
  typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : '';
