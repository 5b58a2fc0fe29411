import { createHash } from 'node:crypto';

const NAME_LENGTH_MAX = 40;
const padded = (number: number): string => number.toString(16).padStart(14, '0');

/** Labels by which objects are found that are not needed any more. */
export const STORAGE = 'coffer-storage';
export const ROLE = 'coffer-role';
export const SEQUENCE = 'coffer-sequence';
export const EPOCH = 'coffer-epoch';

/** Names of the objects of a storage. */
export interface ObjectNames {
  /** What all begin with, and the value of the label `STORAGE`. */
  readonly base: string;
  readonly head: string;
  readonly lock: string;
  /** The group with this number. */
  log(sequence: number): string;
  part(id: string, at: number): string;
}

/** @param path of the configuration; any text, `/vault/data` say */
export function namesOf(path: string): ObjectNames {
  const readable = path
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, NAME_LENGTH_MAX)
    .replaceAll(/^-+|-+$/g, '');
  // Paths that read alike are still told apart.
  const base = `${readable || 'coffer'}-${createHash('sha256').update(path).digest('hex').slice(0, 8)}`;
  return {
    base,
    head: `${base}-head`,
    lock: base,
    log: (sequence) => `${base}-log-${padded(sequence)}`,
    part: (id, at) => `${base}-part-${id}-${String(at)}`,
  };
}
