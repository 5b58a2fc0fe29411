import { ApiError } from './api-error.ts';

type Stored = Readonly<Record<string, unknown>>;

/** JSON in which the order of an object's keys does not matter. */
const canonical = (value: unknown): string | undefined =>
  JSON.stringify(value, (_, member: unknown) =>
    member && typeof member === 'object' && !Array.isArray(member)
      ? Object.fromEntries(Object.entries(member).sort(([a], [b]) => (a < b ? -1 : 1)))
      : member,
  );

/**
 * Call it right before a write to a path without check-and-set, with a fresh read.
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
  const changed = (fields ?? Object.keys({ ...original, ...current })).filter(
    (field) => canonical((original as Stored)[field]) !== canonical((current as Stored)[field]),
  );
  if (changed.length > 0) throw new ApiError(409, `Somebody else changed ${changed.join(', ')} while you were editing`);
}
