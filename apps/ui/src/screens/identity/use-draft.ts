import { useState } from 'react';
import { ApiError, sentenceOf } from '../../api/api-error.ts';
import { assertUnchanged } from '../../api/conflict.ts';

export interface Bound<T> {
  readonly value: T;
  readonly set: (value: T) => void;
}

export interface Draft<V> {
  readonly values: V;
  /** The fields that differ from what is stored. */
  readonly edits: Partial<V>;
  readonly bind: <K extends keyof V>(name: K) => Bound<V[K]>;
  /**
   * Call it with a fresh read right before the write. After a conflict, the fields that the user has not edited show
   * the stored values, and the next save goes through.
   *
   * @throws ApiError 409
   */
  readonly check: (current: V | undefined) => void;
}

const differs = (a: unknown, b: unknown): boolean => JSON.stringify(a) !== JSON.stringify(b);

const changesOf = <V extends object>(from: V, to: V): Partial<V> =>
  Object.fromEntries(Object.entries(to).filter(([name, value]) => differs(value, from[name as keyof V]))) as Partial<V>;

/** The values of a form. */
export function useDraft<V extends object>(initial: V): Draft<V> {
  const [stored, setStored] = useState(initial);
  const [values, setValues] = useState(initial);
  const edits = changesOf(stored, values);
  return {
    values,
    edits,
    bind: (name) => ({ value: values[name], set: (value) => setValues((before) => ({ ...before, [name]: value })) }),
    check: (current) => {
      try {
        assertUnchanged(stored, current);
      } catch (error) {
        if (!current) throw error;
        setStored(current);
        setValues((latest) => ({ ...current, ...changesOf(stored, latest) }));
        const clashes = Object.entries(changesOf(stored, current))
          .filter(([name]) => name in edits)
          .map(([name, value]) => `${name} is now ${JSON.stringify(value)}`);
        const advice =
          clashes.length > 0
            ? `Stored ${clashes.join(', ')}. Save again to overwrite that with your edits.`
            : 'The form now includes their changes. Review it and save again.';
        throw new ApiError(409, `${sentenceOf(error)} ${advice}`);
      }
    },
  };
}
