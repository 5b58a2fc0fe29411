import type { Values } from '@coffer/secret-files';
import { fieldError } from '../parts/field-error.ts';

/** A row of the form for a new secret. */
export interface Entry {
  readonly name: string;
  readonly value: string;
}

/** The name by which an error finds the key's input. @param at counted from 0 */
export const keyField = (at: number): string => `key-${String(at + 1)}`;

/**
 * The secret of a form. It leaves out only empty rows, and suggested keys that got no value.
 *
 * @param suggested the names that the first rows began with
 * @throws ApiError 400 for a row that would be lost
 */
export function valuesOfEntries(entries: readonly Entry[], suggested: readonly string[]): Values {
  const values = new Map<string, string>();
  for (const [at, { name, value }] of entries.entries()) {
    const isSuggested = name === suggested[at];
    // A suggested key must stay the same as in the other environments.
    const key = isSuggested ? name : name.trim();
    if (value === '' && (key === '' || isSuggested)) continue;
    if (key === '') throw fieldError(keyField(at), 'enter a key for this value');
    if (values.has(key)) throw fieldError(keyField(at), `"${key}" appears twice`);
    values.set(key, value);
  }
  return Object.fromEntries(values);
}
