import type { FieldOptions, Fields } from '@coffer/sdk';

/** The same fields for a path on which they do nothing. A value causes a warning, or 400 if it is a protection. */
export const withoutEffect = <F extends Fields>(
  fields: F,
  noEffect: string,
  options: Pick<FieldOptions<unknown>, 'protection'> = {},
): F =>
  Object.fromEntries(
    Object.entries(fields).map(([name, declared]) => [name, { ...declared, ...options, noEffect }]),
  ) as unknown as F;
