import { decodeUtf8, isRawJson, jsonLosses, mayHoldHalves, ownTurn, parseExactJson, whenReady } from '@coffer/kernel';
import type { InputLoss, MaybePromise } from '@coffer/kernel';
import { DEFAULT_JSON_LIMITS, RequestError, badRequest } from '@coffer/sdk';
import type { JsonLimits } from '@coffer/sdk';
import { wellFormed } from './well-formed.ts';

/** For bodies that were measured before. */
export const NO_JSON_LIMITS: JsonLimits = { depthMax: Infinity, membersMax: Infinity };

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;

/** A number that may have to be kept as its text costs as much as so many other members. */
const DELICATE_NUMBER_MEMBERS = 4;

/**
 * V8 tells texts of more than 16,383 characters apart by their lengths alone. Each such name is compared with all
 * others of its length: a thousand take a second.
 */
const LONG_NAME_BYTES = 16_000;
const LONG_NAMES_MAX = 16;

/** What one pass over the bytes of a body finds. */
export interface JsonShape {
  /**
   * Members of all objects and items of all arrays; each object and array counts at least as one, a delicate number as
   * four.
   */
  readonly members: number;
  /** Some number may not survive as a JavaScript number. */
  readonly delicateNumbers: boolean;
}

/**
 * On the bytes, before anything is parsed (CVE-2025-6203, CVE-2025-12044).
 *
 * @throws RequestError `bad-request` beyond the limits
 */
export function measureJson(body: Uint8Array, limits: JsonLimits): JsonShape {
  let depth = 0;
  let members = 0;
  let delicate = false;
  /** The present member is such a number, and counted. */
  let counted = false;
  let digits = 0;
  let textBytes = 0;
  let longNames = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at] as number;
    if (byte === QUOTE) {
      const end = endOfString(body, at + 1);
      textBytes = end - at - 1;
      at = end;
      digits = 0;
      continue;
    }
    if (byte >= 0x30 && byte <= 0x39) {
      if (++digits <= 15 || counted) continue;
      delicate = counted = true;
      members += DELICATE_NUMBER_MEMBERS - 1;
      continue;
    }
    // A point or exponent within a number: 1.0 and 1e2 must come back as they were sent.
    if (digits > 0 && !counted && (byte === 0x2e || byte === 0x65 || byte === 0x45)) {
      delicate = counted = true;
      members += DELICATE_NUMBER_MEMBERS - 1;
    }
    digits = byte === 0x2d && body[at + 1] === 0x30 ? 16 : 0;
    if (byte === 0x7b || byte === 0x5b) {
      if (++depth > limits.depthMax)
        throw badRequest(`failed to decode JSON input: more than ${String(limits.depthMax)} levels of nesting`);
      members++;
      counted = false;
    } else if (byte === 0x7d || byte === 0x5d) depth--;
    else if (byte === COMMA) {
      members++;
      counted = false;
    } else if (byte === COLON && textBytes > LONG_NAME_BYTES && ++longNames > LONG_NAMES_MAX) throw tooManyLongNames();
    if (members > limits.membersMax) {
      const why = delicate ? ' (a number with a fraction, an exponent or over 15 digits counts as four)' : '';
      throw badRequest(`failed to decode JSON input: more than ${String(limits.membersMax)} members${why}`);
    }
  }
  return { members, delicateNumbers: delicate };
}

const tooManyLongNames = (): RequestError =>
  badRequest(
    `failed to decode JSON input: more than ${String(LONG_NAMES_MAX)} names of over ${String(LONG_NAME_BYTES)} bytes`,
  );

/** Longer texts are searched by native code, which is slower to begin and many times faster to go on. */
const SHORT_TEXT_BYTES = 24;
/** After a search has found an escaped quote, the next one begins so far behind it. */
const SEARCHES_APART_BYTES = 64;

/** Both ways take turns: a text of escaped quotes would begin a search for each of them. */
export function endOfString(body: Uint8Array, from: number): number {
  let at = from;
  for (let stretch = SHORT_TEXT_BYTES; ; stretch = SEARCHES_APART_BYTES) {
    for (const far = at + stretch; at < far; at += body[at] === BACKSLASH ? 2 : 1)
      if (at >= body.length || body[at] === QUOTE) return at;
    const quote = body.indexOf(QUOTE, at);
    if (quote === -1) return body.length;
    // Only a backslash just before it, or one of an odd number of them, makes it part of the text.
    let first = quote;
    while (first > at && body[first - 1] === BACKSLASH) first--;
    if ((quote - first) % 2 === 0) return quote;
    at = quote + 1;
  }
}

/**
 * Parses a request's body: an object, or nothing. Of duplicate keys the last one counts. `__proto__` is a
 * key like any other. Numbers that JavaScript cannot hold exactly are kept as their text (`JSON.rawJSON`).
 *
 * @throws RequestError `bad-request`
 */
export function parseJsonBody(
  body: Uint8Array,
  limits: JsonLimits = DEFAULT_JSON_LIMITS,
): MaybePromise<Record<string, unknown>> {
  return parseMeasured(body, measureJson(body, limits));
}

/**
 * The same for a body that was measured.
 *
 * @param losses gets what parsing drops or replaces
 * @throws RequestError `bad-request`
 */
export function parseMeasured(
  body: Uint8Array,
  shape: JsonShape,
  losses?: InputLoss[],
): MaybePromise<Record<string, unknown>> {
  // No step can be sliced, so each is kept apart from the work before and after it.
  const inOwnTurn = <T>(step: () => T): MaybePromise<T> => whenReady(ownTurn(body.length), step);
  const decoded = inOwnTurn(() => decode(body));
  const parsed = whenReady(decoded, (text) => inOwnTurn(() => parseObject(text, shape)));
  const checked = whenReady(parsed, () =>
    whenReady(decoded, (text) => inOwnTurn(() => losses?.push(...jsonLosses(text)))),
  );
  return whenReady(checked, () => whenReady(parsed, (data) => inOwnTurn(() => data)));
}

/** Drops a byte order mark: scripts on Windows send one. */
function decode(body: Uint8Array): string {
  try {
    return decodeUtf8(body);
  } catch (cause) {
    throw new RequestError('bad-request', 'failed to decode JSON input: invalid UTF-8', { cause });
  }
}

function parseObject(text: string, { delicateNumbers }: JsonShape): Record<string, unknown> {
  if (text.trim() === '') return Object.create(null) as Record<string, unknown>;
  let value: unknown;
  try {
    value = parseExactJson(text, delicateNumbers);
    if (mayHoldHalves(text)) value = wellFormed(value);
  } catch {
    // The parser's own message quotes the body (CVE-2025-4166): it goes nowhere.
    throw badRequest('failed to decode JSON input: invalid JSON');
  }
  if (value === null) return Object.create(null) as Record<string, unknown>;
  if (typeof value !== 'object' || Array.isArray(value) || isRawJson(value)) {
    const got = Array.isArray(value) ? 'an array' : isRawJson(value) ? 'a number' : `a ${typeof value}`;
    throw badRequest(`failed to decode JSON input: expected an object, got ${got}`);
  }
  // Many times faster than to copy it where it has many members; a member called `__proto__` stays one.
  return Object.setPrototypeOf(value, null) as Record<string, unknown>;
}
