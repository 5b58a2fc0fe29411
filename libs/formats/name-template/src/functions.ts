import { createHash } from 'node:crypto';
import { TemplateError, fromBytesText, timeInLayout, toBytesText } from '@coffer/go-template';
import type { ParameterType, TemplateFunction } from '@coffer/go-template';
import type { Clock, Random, TextBudget } from '@coffer/kernel';
import { firstBytes } from './first-bytes.ts';

export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly budget: TextBudget;
}

/** Longer names are taken by no system; a template may ask for any number. */
const RANDOM_LENGTH_MAX = 1000;
const HASH_LENGTH = 8;

type Kinds = { readonly string: string; readonly int: number };
type WorldFunction = (world: World) => TemplateFunction;

/** A function of arguments of fixed types, which sees texts and numbers of JavaScript. */
const typed = <const K extends readonly (keyof Kinds & ParameterType)[]>(
  name: string,
  parameters: K,
  run: (world: World, ...given: { readonly [I in keyof K]: Kinds[K[I]] }) => string,
): readonly [string, WorldFunction] => [
  name,
  (world) => ({
    parameters,
    run: (...given) => {
      const values = given.map((value) => (typeof value === 'string' ? fromBytesText(value) : Number(value)));
      return toBytesText(run(world, ...(values as unknown as { readonly [I in keyof K]: Kinds[K[I]] })));
    },
  }),
];

const utf8 = (text: string): Buffer => Buffer.from(text, 'utf8');

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

function truncated(length: number, text: string): string {
  if (length <= 0) throw new TemplateError(`max length must be > 0 but was ${String(length)}`);
  return firstBytes(text, length);
}

/** What is cut off is told apart by its hash. */
function truncatedWithHash(length: number, text: string): string {
  if (length <= HASH_LENGTH) throw new TemplateError(`max length must be > 8 but was ${String(length)}`);
  const bytes = utf8(text);
  if (bytes.length <= length) return text;
  const kept = firstBytes(text, length - HASH_LENGTH);
  return kept + sha256(bytes.subarray(length - HASH_LENGTH)).slice(0, HASH_LENGTH);
}

function randomText(random: Random, length: number): string {
  if (length < 0 || length > RANDOM_LENGTH_MAX)
    throw new TemplateError(`random: expected a length of 0 to ${String(RANDOM_LENGTH_MAX)}, got ${String(length)}`);
  return random.base62(length);
}

/** The one function whose result may be far longer than all it is given. */
function replaced(text: string, find: string, by: string, budget: TextBudget): string {
  return text.replaceAll(find, () => {
    budget.spend(by.length);
    return by;
  });
}

/** The bytes of UTF-16, each as a letter, for `base64`: passwords of Active Directory are sent so. */
function utf16Text(text: string): string {
  if (/[^\0-\x7f]/.test(text)) throw new TemplateError('utf16le: expected an ASCII string');
  return Buffer.from(text, 'utf16le').toString('latin1');
}

/** Those of Vault's templates, beside Go's own. */
const FUNCTIONS: ReadonlyMap<string, WorldFunction> = new Map([
  typed('random', ['int'], ({ random }, length) => randomText(random, length)),
  typed('uuid', [], ({ random }) => random.uuid()),
  typed('truncate', ['int', 'string'], (_, length, text) => truncated(length, text)),
  typed('truncate_sha256', ['int', 'string'], (_, length, text) => truncatedWithHash(length, text)),
  typed('uppercase', ['string'], (_, text) => text.toUpperCase()),
  typed('lowercase', ['string'], (_, text) => text.toLowerCase()),
  typed('replace', ['string', 'string', 'string'], ({ budget }, find, by, text) => replaced(text, find, by, budget)),
  typed('sha256', ['string'], (_, text) => sha256(utf8(text))),
  typed('utf16le', ['string'], (_, text) => utf16Text(text)),
  typed('base64', ['string'], (_, text) => utf8(text).toString('base64')),
  typed('unix_time', [], ({ clock }) => String(Math.floor(clock.nowMs() / 1000))),
  typed('unix_time_millis', [], ({ clock }) => String(Math.floor(clock.nowMs()))),
  typed('timestamp', ['string'], ({ clock }, layout) => timeInLayout(clock.nowMs(), layout)),
]);

export const FUNCTION_NAMES: readonly string[] = [...FUNCTIONS.keys()];

export const functionsIn = (world: World): readonly (readonly [string, TemplateFunction])[] =>
  [...FUNCTIONS].map(([name, make]) => [name, make(world)]);
