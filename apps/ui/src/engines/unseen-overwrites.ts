import { changedFields } from '../api/conflict.ts';
import type { Fields } from '../api/conflict.ts';

/** A read gives such values for fields that nobody has set. */
const isUnset = (value: unknown): boolean =>
  !value || value === '0s' || (typeof value === 'object' && Object.keys(value).length === 0);

/**
 * For a form that starts empty: the fields of a write that would replace a stored value which the user has not seen.
 *
 * @param seen the stored object as the page last showed it
 */
export function unseenOverwrites(body: Fields, stored: Fields, seen: Fields): readonly string[] {
  const unseen = changedFields(seen, stored);
  const replaced = changedFields(stored, body).filter((name) => Object.hasOwn(body, name));
  return replaced.filter((name) => Object.hasOwn(stored, name) && !isUnset(stored[name]) && unseen.includes(name));
}
