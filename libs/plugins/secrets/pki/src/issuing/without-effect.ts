import type { Fields } from '@coffer/sdk';

/** The same fields for a path that accepts them, but warns that they do nothing there. */
export const withoutEffect = <F extends Fields>(fields: F, noEffect: string): F =>
  Object.fromEntries(
    Object.entries(fields).map(([name, declared]) => [name, { ...declared, noEffect }]),
  ) as unknown as F;
