import { fstatSync, statSync } from 'node:fs';
import { posix } from 'node:path';

/** A destination that is not a file. */
export type SpecialPath = 'stdout' | 'stderr' | 'discard';

export const isSpecialPath = (path: string): path is SpecialPath => ['stdout', 'stderr', 'discard'].includes(path);

const ALIASES: ReadonlyMap<string, SpecialPath> = new Map([
  ['/dev/null', 'discard'],
  ['/dev/stdout', 'stdout'],
  ['/dev/stderr', 'stderr'],
]);

/** What a name such as `/dev/fd/2` stands for; undefined for any other path. */
export function specialPathOf(given: string): SpecialPath | undefined {
  const word = given.toLowerCase();
  if (isSpecialPath(word)) return word;
  const path = posix.normalize(given);
  const [, owner, descriptor] = /^\/(?:dev|proc\/(self|thread-self|1))\/fd\/([12])$/.exec(path) ?? [];
  if (descriptor === undefined) return ALIASES.get(path);
  if (owner === '1' && !isOwnStream(path, Number(descriptor))) return undefined;
  return descriptor === '1' ? 'stdout' : 'stderr';
}

/** In a container, the server usually shares its output with process 1. */
function isOwnStream(path: string, descriptor: number): boolean {
  try {
    const [named, own] = [statSync(path), fstatSync(descriptor)];
    return named.dev === own.dev && named.ino === own.ino;
  } catch (error) {
    if (['ENOENT', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}
