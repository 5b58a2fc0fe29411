/** Reads faults.yaml, whose head describes the fields, or the file that COFFER_PLANTED_FILE names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

/**
 * @typedef {object} Fault
 * @property {string} name
 * @property {string} kind
 * @property {string} file
 * @property {string} find
 * @property {string} replace
 * @property {string} [reverts]
 * @property {{file: string, name: string}} [test]
 */

export const RECORDED_FAULTS = join(import.meta.dirname, 'faults.yaml');

/** @param {string[]} [names] by default all @param {string} [file] @returns {Fault[]} @throws for an unknown name */
export function readFaults(names = [], file = process.env.COFFER_PLANTED_FILE || RECORDED_FAULTS) {
  const entries = parse(readFileSync(file, 'utf8'));
  return (names.length > 0 ? names : Object.keys(entries)).map((name) => {
    if (!Object.hasOwn(entries, name)) throw new Error(`${file} has no fault "${name}"`);
    return { name, ...entries[name] };
  });
}

/** @param {string} source @param {Fault} fault @returns {string} @throws unless its text occurs exactly once */
export function applyFault(source, { name, file, find, replace }) {
  if (typeof find !== 'string' || typeof replace !== 'string' || find === replace)
    throw new Error(`${name}: find and replace must be two different strings`);
  const parts = source.split(find);
  if (parts.length !== 2) throw new Error(`${name}: its text occurs ${parts.length - 1} times in ${file}`);
  return parts.join(replace);
}
