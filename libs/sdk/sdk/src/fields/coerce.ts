import { RequestError, invalidField } from '../errors.ts';
import { isNameSpelling } from './field.ts';
import type { Field, Fields, Spelling } from './field.ts';
import type { Detail } from '../details.ts';
import type { JsonObject } from '../request.ts';
import {
  DURATION_SECONDS_MAX,
  WRITABLE_TIME_MS,
  isRawJson,
  jsonObjectIn,
  parseDurationSeconds,
  parseIsoTime,
  parseTruth,
  holdsPem,
  pemBringsOwnCurve,
  pemHoldsDearSecret,
} from '@coffer/kernel';
import { parseNestedJson } from '../paths/nested-json.ts';
import { foldName, spell } from '../paths/spelling.ts';
import { withoutFinalNewline } from './one-line-fields.ts';
import { ParameterError, parameterFault } from './parameter-error.ts';
import type { ParameterFault } from './parameter-error.ts';
import { isLeftOut, unusedInput } from './unused-input.ts';
import type { UnusedInput } from './unused-input.ts';
import { valueOfNull } from './zero-value.ts';

/*
 * Where Vault is lenient, so are we, and only here: numbers as texts, "true" and 1 as booleans, "a,b" as a list, `k=v`
 * as a map, one value where a list is meant, null as the zero value, {} as an empty list and [] as an empty map (PHP
 * and Lua cannot tell them apart), unknown fields as a warning, and fields of the path before those of the body.
 * `required` and `allowedValues` are not enforced (as in Vault's framework).
 */

/**
 * Texts of a list, unless the field says otherwise: Vault's default `max_json_array_element_count`. A field whose items
 * are each compared with a list of patterns sets a lower limit.
 */
const ITEMS_MAX = 10_000;
/**
 * Characters of a list that comes as one text, and of a number or duration: longer ones are none, and take long to
 * read.
 */
const COMMA_LENGTH_MAX = 1_000_000;
const NUMBER_LENGTH_MAX = 100;
/** Characters of a field with keys or certificates: a thousand of them. To look at more takes long. */
const PEM_LENGTH_MAX = 1_000_000;
/** The same of a field that holds only CRLs: about 75,000 entries. */
const CRL_LENGTH_MAX = 4_000_000;
/**
 * Characters of a field with names, paths or addresses, all items together. To spell them takes twenty times as long as
 * to read them, and it is done before any policy is asked.
 */
const SPELLED_LENGTH_MAX = 500_000;

export interface Coerced extends UnusedInput {
  /** By field name, own properties of a null-prototype object; undefined where not sent and without default. */
  readonly values: Readonly<Record<string, unknown>>;
}

/**
 * Types what a client sent by a path's declaration.
 *
 * @param captures the parameters of the path; they win over the body
 * @throws ParameterError that names each invalid field and what was expected, and each that is declared `rejected`
 */
export function coerceFields(
  fields: Fields,
  captures: Readonly<Record<string, string>>,
  data: JsonObject,
  arbitrary: boolean,
): Coerced {
  const values = Object.create(null) as Record<string, unknown>;
  const faults: ParameterFault[] = [];
  let detail: Detail | undefined;
  for (const name in fields) {
    const declared = fields[name] as Field<unknown>;
    const given = Object.hasOwn(captures, name) ? captures[name] : sentValue(data, name, declared);
    const sent = given === null ? valueOfNull(declared.kind) : given;
    try {
      values[name] = sent === undefined ? declared.default : coerce(name, declared, sent);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      const reason = error.detail?.reason;
      faults.push({ field: name, remedy: typeof reason === 'string' ? reason : error.message, message: error.message });
      detail ??= error.detail;
      continue;
    }
    if (declared.rejected !== undefined && !isLeftOut(values[name], declared.default)) {
      const sentName = [name, ...(declared.aliases ?? [])].find((one) => Object.hasOwn(data, one)) ?? name;
      faults.push(parameterFault(sentName, `"${sentName}" is not supported`, declared.rejected));
    }
  }
  if (faults.length > 0) throw new ParameterError(faults, detail);
  return { values, ...unusedInput({ fields, captures, data, values }, arbitrary) };
}

function sentValue(data: JsonObject, name: string, declared: Field<unknown>): unknown {
  if (Object.hasOwn(data, name)) return data[name];
  const alias = declared.aliases?.find((candidate) => Object.hasOwn(data, candidate));
  return alias === undefined ? undefined : data[alias];
}

/** One value as the handler gets it. @throws RequestError `bad-request` */
export function coerce(name: string, declared: Field<unknown>, sent: unknown): unknown {
  const typed = typedValue(name, declared, sent);
  refuseLongSpelling(name, declared, typed);
  const members = declared.jsonText && typeof typed === 'string' && jsonObjectIn(typed);
  if (!declared.onlyCompared) refuseDearKeys(name, members ? [members] : typed);
  const { spelling, asWritten } = declared;
  return spelling === undefined || asWritten || isNameSpelling(spelling) ? typed : spell(typed, spelling);
}

/**
 * Keys and certificates come in many fields, and more will follow: one check holds for all, before anything reads them.
 * Maps hold what clients keep as they like.
 *
 * @throws RequestError `bad-request`
 */
function refuseDearKeys(name: string, value: unknown): void {
  const pem = pemIn(value);
  if (pem === '') return;
  const isOnlyCrls = !/-----BEGIN (?!X509 CRL-----)/.test(pem.slice(0, CRL_LENGTH_MAX));
  const [lengthMax, what] = isOnlyCrls ? [CRL_LENGTH_MAX, 'CRLs'] : [PEM_LENGTH_MAX, 'keys and certificates'];
  if (pem.length > lengthMax) throw invalidField(name, `expected at most ${String(lengthMax)} characters of ${what}`);
  if (pemBringsOwnCurve(pem))
    throw invalidField(name, 'keys with explicit curve parameters are not supported: use a named curve, such as P-256');
  if (pemHoldsDearSecret(pem))
    throw invalidField(
      name,
      'expected PEM that holds only a private key: RSA, EC on a named curve, or a newer type such as Ed25519',
    );
}

/** The texts with PEM of a field: its own, those of a list, and of the objects in one. */
function pemIn(value: unknown): string {
  if (typeof value === 'string') return holdsPem(value) ? value : '';
  if (!Array.isArray(value)) return '';
  const found: string[] = [];
  const look = (text: unknown): void => {
    if (typeof text === 'string' && holdsPem(text)) found.push(text);
  };
  for (const item of value as readonly unknown[]) {
    if (typeof item !== 'object') look(item);
    // Of thousands, a list of its values for each would take longer than to look at them.
    else for (const name in item) look((item as Record<string, unknown>)[name]);
  }
  return found.join('\n');
}

/** One value in its one spelling, as policies judge it. @throws RequestError `bad-request` */
export function coerceSpelled(name: string, declared: Field<unknown>, sent: unknown): unknown {
  const typed = typedValue(name, declared, sent);
  refuseLongSpelling(name, declared, typed);
  return declared.spelling === undefined ? typed : spell(typed, declared.spelling);
}

/** Documents have bounds of their own. */
const DOCUMENTS: ReadonlySet<Spelling> = new Set(['policy-text', 'pairs', 'base64', 'statements']);

/** @throws RequestError `bad-request` */
function refuseLongSpelling(name: string, { spelling }: Field<unknown>, value: unknown): void {
  if (spelling === undefined || DOCUMENTS.has(spelling)) return;
  const length = asSlice(value).reduce<number>((sum, item) => sum + (typeof item === 'string' ? item.length : 0), 0);
  if (length > SPELLED_LENGTH_MAX)
    throw invalidField(name, `expected at most ${String(SPELLED_LENGTH_MAX)} characters`);
}

/** By the field's kind. @throws RequestError `bad-request` */
function typedValue(name: string, declared: Field<unknown>, sent: unknown): unknown {
  const value = plainNumber(sent);
  switch (declared.kind) {
    // As it was sent: a password may look like a number that JavaScript cannot hold.
    case 'string':
    case 'name': {
      const text = asText(name, sentText(sent));
      return declared.oneLine ? withoutFinalNewline(text) : text;
    }
    case 'lower-case-string':
      return asLowerCase(name, declared, asText(name, sentText(sent)));
    case 'int':
      return asInteger(name, value);
    case 'float':
      return asFloat(name, value);
    case 'bool':
      return asBoolean(name, value);
    case 'duration':
    case 'signed-duration':
      return asDuration(name, value, declared.kind === 'signed-duration');
    case 'comma-strings':
      return asTexts(name, value, true, itemsMaxOf(declared));
    case 'strings':
      return asTexts(name, value, false, itemsMaxOf(declared));
    case 'comma-ints':
      return asTexts(name, value, true, itemsMaxOf(declared)).map((item) => asInteger(name, item));
    case 'slice':
      return asSlice(value);
    case 'map':
      return asMap(name, value);
    case 'key-values':
      return asKeyValues(name, value, itemsMaxOf(declared));
    case 'time':
      return value === '' && declared.clearable ? 0 : asTime(name, value);
    case 'any':
      return sent;
  }
}

/** Numbers kept as their text (`JSON.rawJSON`) become numbers where a number is meant. */
function plainNumber(value: unknown): unknown {
  return isRawJson(value) ? Number(value.rawJSON) : value;
}

const sentText = (value: unknown): unknown => (isRawJson(value) ? value.rawJSON : value);

/** These types accept strings, so the error says which. */
const STRING_FORMS: Readonly<Record<string, string>> = {
  int: 'an integer',
  float: 'a number',
  bool: 'true or false',
  duration: 'a duration such as "30s" or "768h"',
  time: 'a time such as "2030-01-31T12:00:00Z"',
};

/** @param text in Vault's words @param reason for people, where Vault's words name a type of Go */
function conversionError(name: string, text: string, reason = text): RequestError {
  const message = `Field validation failed: error converting input for field "${name}": ${text}`;
  return new RequestError('bad-request', message, { detail: { type: 'invalid-field', field: name, reason } });
}

function failed(name: string, expected: string, value: unknown): RequestError {
  const form = typeof value === 'string' ? STRING_FORMS[expected] : undefined;
  const got = form === undefined ? typeName(value) : `a string that is not ${form}`;
  const text = `expected type '${expected}', got ${got}`;
  return conversionError(name, text, form === undefined ? text : `expected ${form}`);
}

function typeName(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (value === null) return 'null';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

function asText(name: string, value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? '1' : '0';
  throw failed(name, 'string', value);
}

/** The spelling `folded` does it for most fields. Those with another spelling are folded first. */
function asLowerCase(name: string, declared: Field<unknown>, text: string): string {
  refuseLongSpelling(name, declared, text);
  return isNameSpelling(declared.spelling) ? foldName(text) : text;
}

const isTooLong = (value: unknown): boolean => typeof value === 'string' && value.length > NUMBER_LENGTH_MAX;

function asInteger(name: string, value: unknown): number {
  if (isTooLong(value)) throw failed(name, 'int', value);
  if (typeof value === 'boolean') return value ? 1 : 0;
  const number =
    typeof value === 'string' && /^[+-]?\d+$/.test(value.trim()) ? Number(value) : value === '' ? 0 : value;
  // No fractions: half a use cut off would be none, which stands for "without limit".
  if (typeof number !== 'number' || !Number.isSafeInteger(number)) throw failed(name, 'int', value);
  return number;
}

function asFloat(name: string, value: unknown): number {
  if (isTooLong(value)) throw failed(name, 'float', value);
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value === '' ? 0 : value;
  if (typeof number !== 'number' || !Number.isFinite(number)) throw failed(name, 'float', value);
  return number;
}

function asBoolean(name: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  if (value === 0 || value === 1) return value === 1;
  const truth = typeof value === 'string' ? value !== '' && parseTruth(value) : undefined;
  if (truth !== undefined) return truth;
  throw failed(name, 'bool', value);
}

function asDuration(name: string, value: unknown, negativeAllowed: boolean): number {
  if (isTooLong(value)) throw failed(name, 'duration', value);
  const seconds =
    typeof value === 'number' ? value : typeof value === 'string' ? parseDurationSeconds(value) : undefined;
  if (seconds === undefined || !Number.isInteger(seconds) || Math.abs(seconds) > DURATION_SECONDS_MAX)
    throw failed(name, 'duration', value);
  if (seconds < 0 && !negativeAllowed) {
    throw conversionError(name, `cannot provide negative value '${String(seconds)}'`);
  }
  return seconds;
}

/** Of a list or a map: null is an empty text there. */
function asInnerText(name: string, item: unknown): string {
  return item === null ? '' : asText(name, sentText(item));
}

const itemsMaxOf = ({ itemsMax }: Field<unknown>): number => itemsMax ?? ITEMS_MAX;

const tooMany = (name: string, itemsMax: number): RequestError =>
  conversionError(name, `more than ${String(itemsMax)} items`);

function asTexts(name: string, value: unknown, split: boolean, itemsMax: number): readonly string[] {
  if (typeof value === 'string') {
    if (value === '') return [];
    return split ? splitAtCommas(name, value, itemsMax) : [value.trim()];
  }
  if (Array.isArray(value)) {
    if (value.length > itemsMax) throw tooMany(name, itemsMax);
    return value.map((item) => asInnerText(name, item).trim());
  }
  if (typeof value === 'number' || typeof value === 'boolean') return [asText(name, value)];
  if (isEmptyObject(value)) return [];
  throw failed(name, '[]string', value);
}

const isEmptyObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0;

/**
 * A text of commas makes a list that the bounds on bodies do not see: its items are counted before they are made.
 *
 * @throws RequestError `bad-request`
 */
function splitAtCommas(name: string, text: string, itemsMax: number): readonly string[] {
  if (text.length > COMMA_LENGTH_MAX) throw conversionError(name, `more than ${String(COMMA_LENGTH_MAX)} characters`);
  let items = 1;
  for (let at = text.indexOf(','); at !== -1; at = text.indexOf(',', at + 1)) {
    if (++items > itemsMax) throw tooMany(name, itemsMax);
  }
  return text.split(',').map((item) => item.trim());
}

function asSlice(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [value];
}

function asMap(name: string, value: unknown): Readonly<Record<string, unknown>> {
  const parsed = typeof value === 'string' && value !== '' ? parseNestedJson(value) : value;
  if (value === '' || (Array.isArray(value) && value.length === 0))
    return Object.create(null) as Record<string, unknown>;
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw failed(name, 'map[string]interface {}', value);
  return parsed as Readonly<Record<string, unknown>>;
}

function asKeyValues(name: string, value: unknown, itemsMax: number): Readonly<Record<string, string>> {
  const pairs = Object.create(null) as Record<string, string>;
  // HCL makes a list of maps of a block, and Vault takes that for one map.
  const maps = asSlice(value);
  if (maps.every((map): map is object => typeof map === 'object' && map !== null && !Array.isArray(map))) {
    for (const map of maps) for (const [key, item] of Object.entries(map)) pairs[key] = asInnerText(name, item);
    return pairs;
  }
  if (typeof value === 'string') {
    const parsed = value.trimStart().startsWith('{') ? parseNestedJson(value) : undefined;
    if (parsed !== undefined) return asKeyValues(name, parsed, itemsMax);
  }
  // "a=b,c=d" is one pair, as in Vault; several come as a list.
  for (const item of asTexts(name, value, false, itemsMax)) {
    const equals = item.indexOf('=');
    if (equals <= 0) throw conversionError(name, 'expected "key=value" pairs');
    pairs[item.slice(0, equals).trim()] = item.slice(equals + 1).trim();
  }
  return pairs;
}

function asTime(name: string, value: unknown): number {
  const milliseconds =
    typeof value === 'number'
      ? value * 1000
      : typeof value !== 'string'
        ? Number.NaN
        : /^\d+$/.test(value)
          ? Number(value) * 1000
          : (parseIsoTime(value) ?? Number.NaN);
  if (!(milliseconds >= 0 && milliseconds <= WRITABLE_TIME_MS.most)) throw failed(name, 'time', value);
  return milliseconds;
}
