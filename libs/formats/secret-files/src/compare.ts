import type { Values } from './values.ts';

/** What happens to a key between two states of a secret. */
export interface KeyChange {
  readonly key: string;
  readonly change: 'added' | 'removed' | 'changed' | 'unchanged';
}

/** Raw JSON has no prototype. */
const isObject = (value: unknown): value is Values => value instanceof Object && !Array.isArray(value);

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
