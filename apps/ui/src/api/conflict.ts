import { ApiError } from './api-error.ts';

/** An object by its fields, or a secret by its keys. */
export type Fields = Readonly<Record<string, unknown>>;

/** JSON in which the order of an object's keys does not matter. Exact numbers have no prototype, and stay whole. */
const canonical = (value: unknown): string | undefined =>
  JSON.stringify(value, (_, member: unknown) =>
    member instanceof Object && !Array.isArray(member)
      ? Object.fromEntries(Object.entries(member).sort(([a], [b]) => (a < b ? -1 : 1)))
      : member,
  );

/** A field may have the name of an inherited member, such as `constructor`. */
export const valueOf = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;

/** The fields that were added, changed or removed. */
export function changedFields(before: Fields, after: Fields): readonly string[] {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].filter((name) => canonical(valueOf(before, name)) !== canonical(valueOf(after, name)));
}

/**
 * Compares a fresh read, whose ETag the write then carries, with what the user has seen.
 *
 * @param original what the form was opened with; `undefined` for a new object
 * @param current what is stored now; `undefined` if nothing is
 * @param fields those that the form edits; by default all
 * @throws ApiError 409 if somebody else has created, changed or deleted the object
 */
export function assertUnchanged(original?: object, current?: object, fields?: readonly string[]): void {
  if (!original && !current) return;
  if (!original) throw new ApiError(409, 'An object with this name already exists');
  if (!current) throw new ApiError(409, 'Somebody else deleted this object while you were editing it');
  const changed = changedFields(original as Fields, current as Fields).filter((name) => fields?.includes(name) ?? true);
  if (changed.length > 0) throw new ApiError(409, `Somebody else changed ${changed.join(', ')} while you were editing`);
}
