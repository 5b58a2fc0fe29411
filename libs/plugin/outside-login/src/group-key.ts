import { composed } from '@coffer/kernel';
import { foldName } from '@coffer/sdk';

/**
 * Under which name policies are looked for that a group of an outside service gives: its name in small letters.
 *
 * Services tell names apart that fold alike here: who may make a group there could write `backend` with the sign for
 * Kelvin, and have what `backend` gives. So only a composed name counts whose letters are the usual capitals of small
 * ones.
 *
 * @returns undefined for a name that gives nothing
 */
export function groupKey(name: string): string | undefined {
  const isPlain = name === composed(name, 'NFC') && [...name].every(isUsual);
  return isPlain ? foldName(name) : undefined;
}

function isUsual(letter: string): boolean {
  const small = letter.toLowerCase();
  return small === letter || small.toUpperCase() === letter;
}
