import { onceForEach } from '@coffer/kernel';
import { Glob } from './glob.ts';

/** Whether `text` is of the form `pattern`; see `Glob`. Where a list is asked often, take `matchesAny`. */
export const matchesGlob = (pattern: string, text: string): boolean => new Glob(pattern).fits(text);

/** Patterns of a list. */
interface Known {
  readonly plain: ReadonlySet<string>;
  readonly globs: readonly Glob[];
}

/** Lists of roles and policies stay as they are, and are asked often. */
const knownOf = onceForEach((patterns: readonly string[]): Known => ({
  plain: new Set(patterns),
  globs: patterns.filter((pattern) => pattern.includes('*')).map((pattern) => new Glob(pattern)),
}));

/** Whether any of the patterns takes the text. A list that was asked once must not change any more. */
export function matchesAny(patterns: readonly string[], text: string): boolean {
  const { plain, globs } = knownOf(patterns);
  return plain.has(text) || globs.some((glob) => glob.fits(text));
}
