import { isDeepStrictEqual } from 'node:util';
import { isTypoOf, normalizedName, wordsOfName } from '@coffer/kernel';
import { RequestError } from '../errors.ts';
import { coerceSpelled } from './coerce.ts';
import type { Field } from './field.ts';
import type { Limit } from './limit-subject.ts';
import { parameterFault } from './parameter-error.ts';
import type { ParameterFault } from './parameter-error.ts';
import { SAFETY_OPTIONS, asksForProtection } from './protections.ts';
import { isBlank } from './zero-value.ts';

/** A mistake has fewer parameters, and comparing all that a client makes up would hold up other requests. */
export const IGNORED_PARAMETERS_MAX = 200;
/** A protection could be among those that are not compared, so the request is rejected. */
export const TOO_MANY_IGNORED = parameterFault(
  '',
  `more than ${String(IGNORED_PARAMETERS_MAX)} parameters are unknown or misplaced`,
  'remove them',
);
/** The remedy where no field or path gives a protection. */
export const NO_SUCH_LIMIT = 'remove it';
/** A shorter name is one typo away from ordinary words: `cas` from `case`. */
export const DISTINCT_LENGTH_MIN = 5;
/** Words that people add to a name or drop from it: `token_ttl`, `ttl` and `ttl_seconds` mean the same. */
const FILLER_WORDS: ReadonlySet<string> = new Set(['token', 'seconds', 'secs', 'sec']);

/** A parameter that the handler will not see. */
export interface IgnoredParameter {
  readonly name: string;
  readonly value: unknown;
}

/** A field that an ignored parameter may have been meant for. */
export interface KnownField extends Limit {
  /** Where the operation reads it, for messages. Undefined if the operation does not use it. */
  readonly place: string | undefined;
  /** The value that was sent in that place. */
  readonly sent: unknown;
}

/** Tells how to get the protection of this name, which the operation does not have. */
export type RemedyOf = (name: string) => string;

/** The fields whose names are the parameter's, or else those of which it may be a misspelling. */
export function fieldsMeantBy(parameter: IgnoredParameter, fields: readonly KnownField[]): readonly KnownField[] {
  const normalized = normalizedName(parameter.name);
  const same = fields.filter(({ name, declared }) =>
    [name, ...(declared.aliases ?? [])].some((known) => normalizedName(known) === normalized),
  );
  if (same.length > 0) return same;
  const stem = stemOf(parameter.name);
  return fields.filter(({ name, declared }) => {
    if (stemOf(name) === stem) return true;
    if (!isTypoOf(normalized, normalizedName(name))) return false;
    return name.length >= DISTINCT_LENGTH_MIN || typedValue(declared, parameter.value) !== undefined;
  });
}

/** The words of a name in the singular, in alphabetical order and without fillers. */
function stemOf(name: string): string {
  const words = wordsOfName(name).map((word) => (FILLER_WORDS.has(word) ? '' : word.replace(/(ies|y|s)$/, '')));
  return words.sort().join('') || name;
}

/**
 * Describes the mistake if the parameter asks one of these fields for a protection that it would not get.
 *
 * @param meant see `fieldsMeantBy`
 * @param hasDefaults false where an omitted field keeps its stored value
 */
export function misplacedProtection(
  { name: sentName, value }: IgnoredParameter,
  meant: readonly KnownField[],
  hasDefaults: boolean,
  remedyOf: RemedyOf,
): ParameterFault | undefined {
  const valueInEffect = ({ declared, sent }: KnownField): unknown =>
    typedValue(declared, sent ?? (hasDefaults ? declared.default : undefined));
  const isCopy = (field: KnownField): boolean => {
    if (isBlank(value)) return false;
    const inEffect = valueInEffect(field);
    return inEffect !== undefined && isSameValue(inEffect, typedValue(field.declared, value));
  };
  if (meant.some(isCopy)) return undefined;
  const missed = meant.filter((field) => asksForProtection(field.name, field.declared, value, valueInEffect(field)));
  const field = missed.find(({ place, declared }) => place !== undefined && !declared.deprecated) ?? missed[0];
  if (!field) return undefined;
  const { name, declared, place, sent } = field;
  if (place === undefined) return unsupported(sentName, declared.noEffect ?? declared.rejected ?? remedyOf(name));
  if (sentName !== name) return misspelt(sentName, name);
  if (sent !== undefined) return sentTwice(name);
  return { field: name, remedy: `send it in ${place}`, message: `${name} must be sent in ${place}` };
}

/** Describes the mistake if a parameter that resembles no field is a safety option, or a misspelling of one. */
export function unsupportedSafetyOption(
  { name, value }: IgnoredParameter,
  remedyOf: RemedyOf,
): ParameterFault | undefined {
  const sent = normalizedName(name);
  const option = SAFETY_OPTIONS.find((candidate) => {
    const known = normalizedName(candidate);
    // A name of two words is no accident within another, as in `is_dry_run`.
    if (candidate.includes('_') ? sent.includes(known) : sent === known) return true;
    return known.length >= DISTINCT_LENGTH_MIN && sent[0] === known[0] && isTypoOf(sent, known);
  });
  if (option === undefined || !asksForProtection(option, undefined, value, undefined)) return undefined;
  return unsupported(name, remedyOf(option));
}

/** Describes the mistake if a parameter that resembles no field is a limit, by its name. */
export function unsupportedLimit({ name, value }: IgnoredParameter, remedyOf: RemedyOf): ParameterFault | undefined {
  return asksForProtection(name, undefined, value, undefined) ? unsupported(name, remedyOf(name)) : undefined;
}

/** The fault of a protection that the operation does not have. */
export const unsupported = (name: string, remedy: string): ParameterFault =>
  parameterFault(shown(name), `${shown(name)} is not supported by this operation`, remedy);

/** The fault of a parameter that was probably meant for this field. */
export const misspelt = (name: string, meant: string): ParameterFault => ({
  field: shown(name),
  remedy: `use ${meant}`,
  message: `unknown parameter ${shown(name)}: did you mean ${meant}?`,
});

/** The fault of a protection with two values. */
export const sentTwice = (name: string): ParameterFault =>
  parameterFault(name, `${name} was sent twice, with different values`, 'send it once');

/** Such as `a, b or c`. */
export const alternatives = (texts: readonly string[]): string =>
  texts.length > 1 ? `${texts.slice(0, -1).join(', ')} or ${texts.at(-1) ?? ''}` : texts.join('');

/** The remedy that names these fields of the same request. Undefined if there are none. */
export function fieldsToUse(fields: readonly KnownField[]): string | undefined {
  const names = fields.map(({ name, place }) => (place?.startsWith('the map') ? `${name} in ${place}` : name));
  return names.length > 0 ? `use ${alternatives(names)}` : undefined;
}

/** A malformed body can have a secret in the place of a name, so errors show only what looks like a name. */
export const shown = (name: string): string =>
  /^[\w.-]{1,64}$/.test(name) ? name : 'a parameter with an invalid name';

/** A list may be sent as one text with commas, which only some kinds of field split. */
const listOf = (value: unknown): unknown => (Array.isArray(value) ? value.join(',') : value);

/** Whether two typed values are the same. */
export const isSameValue = (a: unknown, b: unknown): boolean => isDeepStrictEqual(listOf(a), listOf(b));

/** The value in its one spelling. Undefined if it is missing or invalid. */
export function typedValue(declared: Field<unknown>, value: unknown): unknown {
  if (value === undefined || value === null) return undefined;
  try {
    return coerceSpelled('', declared, value);
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}
