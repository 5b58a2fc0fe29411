import { matchesAny } from '@coffer/glob';
import { badRequest, isRawJson } from '@coffer/sdk';
import type { Claims } from '@coffer/jwt-keys';
import { claimAt, itemsOf, shown } from './claims.ts';

/** What a token must say, by claim: a value, or a list of which one is enough. */
export interface BoundClaims {
  readonly type: 'string' | 'glob';
  /** Null where none were ever written. */
  readonly values: Readonly<Record<string, unknown>> | null;
}

/** @throws RequestError for globs that are no texts */
export function checkBoundClaims({ type, values }: BoundClaims): void {
  if (type !== 'glob') return;
  for (const value of Object.values(values ?? {})) {
    const items = itemsOf(value);
    if (!items) throw badRequest(`claim is not a string or list: ${shown(value)}`);
    for (const item of items) if (typeof item !== 'string') throw badRequest(`claim is not a string: ${shown(item)}`);
  }
}

/** @throws RequestError that names the first claim which does not fit */
export function requireBoundClaims({ type, values }: BoundClaims, claims: Claims): void {
  for (const [name, bound] of Object.entries(values ?? {})) {
    const claim = claimAt(claims, name);
    if (claim === undefined) throw mismatch(`claim ${JSON.stringify(name)} is missing`);
    const [found, wanted] = [itemsOf(claim), itemsOf(bound)];
    if (!found) throw mismatch(`received claim is not a string, bool, int or list: ${shown(claim)}`);
    if (!wanted) throw mismatch(`bound claim is not a string, bool, int or list: ${shown(bound)}`);
    if (!(type === 'glob' ? haveMatch(wanted, found) : haveSame(wanted, found)))
      throw mismatch(`claim ${JSON.stringify(name)} does not match any associated bound claim values`);
  }
}

/** @throws RequestError if a JWT has an audience, and its role binds none */
export function requireBoundAudience(boundAudiences: readonly string[] | null, claims: Claims): void {
  if (!boundAudiences?.length && itemsOf(claims.aud ?? [])?.length !== 0)
    throw badRequest('audience claim found in JWT but no audiences bound to the role');
}

const mismatch = (text: string): Error => badRequest(`error validating claims: ${text}`);

/** Comparisons of patterns with what a token says: some ten milliseconds. More are refused. */
const COMPARISONS_MAX = 1_000_000;

function haveMatch(globs: readonly unknown[], found: readonly unknown[]): boolean {
  if (globs.length * found.length > COMPARISONS_MAX)
    throw mismatch('the claims have too many values to compare with bound_claims of the role');
  const texts = globs.filter((glob) => typeof glob === 'string');
  return found.some((item) => typeof item === 'string' && matchesAny(texts, item));
}

/** `"3"` and 3 are two. Objects are the same as nothing. */
function haveSame(wanted: readonly unknown[], found: readonly unknown[]): boolean {
  const known = new Set(wanted.map(keyOf));
  return found.some((item) => typeof keyOf(item) !== 'object' && known.has(keyOf(item)));
}

function keyOf(value: unknown): unknown {
  const number = numberText(value);
  if (number !== undefined) return `number ${number}`;
  return typeof value === 'string' ? `text ${value}` : value;
}

/** One text for each number, also for those that JavaScript would round: a rounded id is that of somebody else. */
function numberText(value: unknown): string | undefined {
  if (isRawJson(value)) return /^-?\d+$/.test(value.rawJSON) ? value.rawJSON : String(Number(value.rawJSON));
  return typeof value === 'number' ? String(value) : undefined;
}
