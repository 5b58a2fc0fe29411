import { composed } from './composed.ts';

const BEYOND_ASCII = /[^\0-\u{7f}]/u;

/**
 * One name for all spellings that differ by case, or by how letters are composed, only: the one function for names of
 * users, roles, entities and policies, in storage keys, rules and look-ups alike. Letters are folded one by one (a Σ is
 * σ at the end of a word, too), so that the beginnings of two spellings fold alike as well. Letters that merely look
 * alike, or stand for others (`²`, `™`), stay themselves: they can hold what paths give a meaning (`／`, `…`).
 */
export function foldName(name: string): string {
  if (!BEYOND_ASCII.test(name)) return name.toLowerCase();
  const whole = composed(name, 'NFC');
  const small = (whole ?? name).replaceAll('Σ', 'σ').toLowerCase();
  // A name with marks without end is one with itself alone, however they could be put in order.
  return whole === undefined ? small : small.normalize('NFC');
}

/**
 * Whether a name is composed, and its capitals are the usual ones of small letters. Services outside tell names apart
 * that fold alike here: who may make a group there could write `backend` with the sign for Kelvin. Only a plain name
 * may stand for the others that it folds to.
 */
export function isPlainName(name: string): boolean {
  return !BEYOND_ASCII.test(name) || (name === composed(name, 'NFC') && [...name].every(isUsual));
}

function isUsual(letter: string): boolean {
  const small = letter.toLowerCase();
  return small === letter || small.toUpperCase() === letter;
}

/**
 * An email address or a user principal name. Opaque subjects can contain an `@` too, so the domain must have a dot, and
 * the local part must not have the `/`, `:` or `|` with which issuers join the parts of a subject.
 */
const ADDRESS = /^[\p{L}\p{M}\p{N}.!#$%&'*+=?^_~-]+@[\p{L}\p{M}\p{N}-]+(\.[\p{L}\p{M}\p{N}-]+)+$/u;

/**
 * Returns one name for all spellings of an email address. Any other name is returned unchanged, because opaque IDs can
 * differ in case alone.
 */
export function foldAddress(name: string): string {
  return ADDRESS.test(name) && isPlainName(name) ? foldName(name) : name;
}
