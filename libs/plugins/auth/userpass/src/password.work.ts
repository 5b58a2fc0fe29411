import bcrypt from 'bcrypt';
import { offLoopWork } from '@coffer/sdk';

export function hashPassword(password: string, cost: number): string {
  return bcrypt.hashSync(password, cost);
}

export const hashing = offLoopWork(import.meta.url, hashPassword);

/** The same algorithm under the names that PHP and Apache give it; the library knows its own only. */
const ELSEWHERE = /^\$2[xy]\$/;

/** Takes as long as a hash of the given cost does, whatever the hash's own is. */
export function comparePassword(password: string, hash: string, cost: number): boolean {
  const matches = bcrypt.compareSync(password, hash.replace(ELSEWHERE, '$2b$$'));
  // Each cost takes as long as all that went before: after this loop the whole took what the last one asks for.
  for (let done = bcrypt.getRounds(hash); done < cost; done++) bcrypt.hashSync(password, done);
  return matches;
}

export const comparing = offLoopWork(import.meta.url, comparePassword);
