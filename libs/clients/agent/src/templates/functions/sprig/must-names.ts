import type { Functions } from '../define.ts';

/** The same functions under names with a prefix: `osBase` for `base`. */
export const byPrefixedNames = (prefix: string, functions: Functions): Functions =>
  Object.fromEntries(
    Object.entries(functions).map(([name, run]) => [`${prefix}${name[0]?.toUpperCase() ?? ''}${name.slice(1)}`, run]),
  );

/** The same functions under the names that sprig gives those that fail: `mustFirst` for `first`. */
export const byMustNames = (functions: Functions): Functions => byPrefixedNames('must', functions);
