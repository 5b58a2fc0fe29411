/*
 * The editing model. A draft is a base and the user's edits of it. A save reads the object again: if it differs from
 * the base, nothing is written, and the draft is rebased so that the user sees what has changed. Conflicts are never
 * stored. They follow from the draft, so they stay right while the user goes on typing.
 */
import { changedFields, valueOf } from '../api/conflict.ts';
import type { Fields } from '../api/conflict.ts';

/** New values by field name. Undefined removes a field. */
export type Edits = ReadonlyMap<string, unknown>;

export interface Draft {
  /** The stored state that the user has last been shown. */
  readonly base: Fields;
  readonly edits: Edits;
  /** The fields that others have changed since editing began. `base` has their values. */
  readonly incoming: readonly string[];
}

/** The edits that turn `base` into `values`. */
export const editsBetween = (base: Fields, values: Fields): Edits =>
  new Map(changedFields(base, values).map((name) => [name, valueOf(values, name)]));

/** The three-way merge, which a save writes: the user's edits, and the base for all other fields. */
export function merged({ base, edits }: Pick<Draft, 'base' | 'edits'>): Fields {
  const values = new Map(Object.entries(base));
  for (const [name, value] of edits) {
    if (value === undefined) values.delete(name);
    else values.set(name, value);
  }
  return Object.fromEntries(values);
}

/** The same edits on top of what is stored now. The caller must show the result before it saves. */
export function rebase(draft: Draft, current: Fields): Draft {
  const incoming = new Set([...draft.incoming, ...changedFields(draft.base, current)]);
  return { base: current, edits: draft.edits, incoming: [...incoming] };
}

/** The fields in which a save would overwrite somebody else's change. */
export function conflictsOf(draft: Draft): readonly string[] {
  const written = changedFields(draft.base, merged(draft));
  return draft.incoming.filter((name) => written.includes(name));
}
