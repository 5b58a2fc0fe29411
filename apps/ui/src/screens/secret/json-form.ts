import { parseExact, textOf } from '@coffer/secret-files';
import type { Values } from '../../secrets/store.ts';

/** New texts by the names of keys; null takes a key away. */
export type TextChanges = ReadonlyMap<string, string | null>;

/** @throws SyntaxError, TypeError for what is no object */
export function objectIn(json: string): Values {
  const value = parseExact(json);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new TypeError('no object');
  return value as Values;
}

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** What a form shows of a secret that was changed as JSON. */
export function changesIn(before: Values, now: Values): TextChanges {
  const changed = Object.entries(now).filter(
    ([name, value]) => !Object.hasOwn(before, name) || !isSame(before[name], value),
  );
  const gone = Object.keys(before).filter((name) => !Object.hasOwn(now, name));
  return new Map([
    ...changed.map(([name, value]) => [name, textOf(value)] as const),
    ...gone.map((name) => [name, null] as const),
  ]);
}

/**
 * The secret after somebody went on in the form: what was not touched there stays as it was written, be it text or not.
 *
 * @param before as it is stored
 * @param now as it was in JSON
 * @param shown what the form showed of it
 * @param next what the form has now
 */
export function withForm(before: Values, now: Values, shown: TextChanges, next: TextChanges): Values {
  const values = new Map(Object.entries(now));
  for (const name of new Set([...shown.keys(), ...next.keys()])) {
    const value = next.get(name);
    if (value === shown.get(name)) continue;
    if (typeof value === 'string') values.set(name, value);
    else if (value === undefined && Object.hasOwn(before, name)) values.set(name, before[name]);
    else values.delete(name);
  }
  return Object.fromEntries(values);
}
