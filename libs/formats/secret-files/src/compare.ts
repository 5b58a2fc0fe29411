import { isObject } from './values.ts';
import type { Values } from './values.ts';

/** What happens to a key between two states of a secret. */
export interface KeyChange {
  readonly key: string;
  readonly change: 'added' | 'removed' | 'changed' | 'unchanged';
}

/** Servers sort the members of objects, so their order is no difference. */
const canonical = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) =>
    isObject(each) ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))) : each,
  );

/** Every key of either state. Types count: `1` differs from `"1"`. */
export function compareValues(before: Values, after: Values): readonly KeyChange[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].map((key) => {
    if (!Object.hasOwn(before, key)) return { key, change: 'added' };
    if (!Object.hasOwn(after, key)) return { key, change: 'removed' };
    return { key, change: canonical(before[key]) === canonical(after[key]) ? 'unchanged' : 'changed' };
  });
}

/** The keys that are added, removed or changed. */
export const differing = (before: Values, after: Values): readonly string[] =>
  compareValues(before, after).flatMap(({ key, change }) => (change === 'unchanged' ? [] : [key]));

/** What is known of a secret: its values, only its keys, or nothing. */
export type Contents = { readonly values: Values } | { readonly keys: readonly string[] } | undefined;

/** A key in one secret. Equal values have the same number, counted from 0. `unread`: it exists, with any value. */
export type KeyState = number | 'unread' | 'missing' | 'unknown';

/** A key in several secrets. It holds nothing from which a value could be derived. */
export interface ComparedKey {
  readonly key: string;
  readonly status: 'missing' | 'different' | 'unknown' | 'equal';
  /** In the order of the secrets. */
  readonly states: readonly KeyState[];
}

function statusOf(states: readonly KeyState[]): ComparedKey['status'] {
  if (states.includes('missing')) return 'missing';
  if (states.includes(1)) return 'different';
  return states.every((state) => state === 0) ? 'equal' : 'unknown';
}

/** Every key that any of the secrets is known to have, sorted. */
export function compareSecrets(secrets: readonly Contents[]): readonly ComparedKey[] {
  const keySets = secrets.map((each) => new Set(each && ('keys' in each ? each.keys : Object.keys(each.values))));
  return [...new Set(keySets.flatMap((keys) => [...keys]))].sort().map((key) => {
    const seen: string[] = [];
    const states = secrets.map((secret, at): KeyState => {
      if (!secret) return 'unknown';
      if (!keySets[at]?.has(key)) return 'missing';
      if ('keys' in secret) return 'unread';
      const text = canonical(secret.values[key]);
      if (!seen.includes(text)) seen.push(text);
      return seen.indexOf(text);
    });
    return { key, status: statusOf(states), states };
  });
}
