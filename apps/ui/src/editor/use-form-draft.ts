import { useState } from 'react';
import { ApiError } from '../api/api-error.ts';
import { changedFields } from '../api/conflict.ts';
import type { Fields } from '../api/conflict.ts';
import { conflictsOf, editsBetween, merged, rebase } from './draft.ts';
import type { Draft } from './draft.ts';

export interface Bound<T> {
  readonly value: T;
  readonly set: (value: T) => void;
}

export interface FormDraft<V> {
  readonly values: V;
  /** The fields that differ from what is stored. */
  readonly edits: Partial<V>;
  readonly bind: <K extends keyof V>(name: K) => Bound<V[K]>;
  /**
   * Call it with a fresh read, as the check of `checkedWrite`. If somebody else has changed the object, the fields that
   * the user has not edited take the stored values, and the error says what the next save would overwrite.
   *
   * @param current undefined if the object does not exist
   * @throws ApiError 409
   */
  readonly check: (current: V | undefined) => void;
}

interface FormDraftOptions {
  /** The initial values are the defaults of an object that must not exist yet. */
  readonly isNew?: boolean;
  /** The write creates a deleted object again, from all its values. */
  readonly canRecreate?: boolean;
  /** A field's name in messages. */
  readonly labelOf?: (name: string) => string;
}

/** @param draft rebased @param theirs the fields that somebody else has changed */
function conflictError(draft: Draft, theirs: readonly string[], labelOf = (name: string) => name): ApiError {
  const overwritten = conflictsOf(draft).map(
    (name) => `${labelOf(name)} is now ${Object.hasOwn(draft.base, name) ? JSON.stringify(draft.base[name]) : 'unset'}`,
  );
  const next =
    overwritten.length > 0
      ? `${overwritten.join(', ')}. Save again to overwrite that with your edits`
      : 'The form now includes their changes. Review it and save again';
  return new ApiError(409, `Somebody else changed ${theirs.map(labelOf).join(', ')} while you were editing. ${next}`);
}

/** The editing model for a form whose values are those of a stored object. */
export function useFormDraft<V extends object>(initial: V, options: FormDraftOptions = {}): FormDraft<V> {
  const { isNew = false, canRecreate = false, labelOf } = options;
  const [draft, setDraft] = useState<Draft>({ base: initial as Fields, edits: new Map(), incoming: [] });
  const [isKnownDeleted, setKnownDeleted] = useState(false);
  const values = merged(draft) as V;
  const edit = (name: keyof V, value: unknown): void =>
    setDraft((before) => ({ ...before, edits: editsBetween(before.base, { ...merged(before), [name]: value }) }));
  const checkDeleted = (): void => {
    if (isNew || isKnownDeleted) return;
    setKnownDeleted(canRecreate);
    const next = canRecreate ? '. Save again to recreate it' : '';
    throw new ApiError(409, `Somebody else deleted this object while you were editing it${next}`);
  };
  const check = (current: V | undefined): void => {
    if (!current) return checkDeleted();
    if (isNew) throw new ApiError(409, 'An object with this name already exists');
    setKnownDeleted(false);
    const theirs = changedFields(draft.base, current as Fields);
    if (theirs.length === 0) return;
    // The user may have typed on while the object was read.
    setDraft((latest) => rebase(latest, current as Fields));
    throw conflictError(rebase(draft, current as Fields), theirs, labelOf);
  };
  return {
    values,
    edits: Object.fromEntries(draft.edits) as Partial<V>,
    bind: (name) => ({ value: values[name], set: (value) => edit(name, value) }),
    check,
  };
}
