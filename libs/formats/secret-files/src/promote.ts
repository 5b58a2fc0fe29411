import { compareValues } from './compare.ts';
import type { KeyChange } from './compare.ts';
import { displayKey, isObject } from './values.ts';
import type { Values } from './values.ts';

/** Some keys of a secret, and those of them that it does not have. */
export function selectKeys(
  values: Values,
  keys: readonly string[],
): { readonly selected: Values; readonly absent: readonly string[] } {
  return {
    selected: Object.fromEntries(keys.filter((key) => Object.hasOwn(values, key)).map((key) => [key, values[key]])),
    absent: keys.filter((key) => !Object.hasOwn(values, key)),
  };
}

/** A secret's next version, and what happens to the incoming and removed keys. Each value is replaced whole. */
export function mergeKeys(
  stored: Values,
  incoming: Values,
  removesOthers = false,
): { readonly data: Values; readonly changes: readonly KeyChange[] } {
  const data = removesOthers ? incoming : { ...stored, ...incoming };
  const isAffected = ({ key, change }: KeyChange): boolean => change === 'removed' || Object.hasOwn(incoming, key);
  return { data, changes: compareValues(stored, data).filter(isAffected) };
}

const hasNull = (value: unknown): boolean => value === null || (isObject(value) && Object.values(value).some(hasNull));

/**
 * The keys that a JSON merge patch (RFC 7396) may not store as they are: it drops nulls, and merges objects.
 *
 * @param newKeys those that the target is known to lack
 */
export const inexactInPatch = (incoming: Values, newKeys: readonly string[]): readonly string[] =>
  Object.keys(incoming).filter((key) => hasNull(incoming[key]) || (isObject(incoming[key]) && !newKeys.includes(key)));

/** Why a merge patch must not be sent to `target`, if there is a reason. */
export function patchProblem(incoming: Values, newKeys: readonly string[], target: string): string | undefined {
  const inexact = inexactInPatch(incoming, newKeys).map(displayKey).join(', ');
  if (inexact === '') return undefined;
  return `A patch cannot copy the null or the object in ${inexact} exactly. That needs read and update access to ${target}`;
}
