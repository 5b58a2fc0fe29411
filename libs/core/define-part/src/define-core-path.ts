import type { CorePath, CorePathTraits } from '@coffer/core-api';
import { definePath } from '@coffer/sdk';
import type { AnyData, Fields, TypedPathSpec } from '@coffer/sdk';

interface CorePathSpec<E, F extends Fields, R, U, P, D, L, S>
  extends TypedPathSpec<E, F, R, U, P, D, L, S>, CorePathTraits {}

/** As `definePath`, for a path with traits that engines cannot declare, such as `whileSealed`. */
export function defineCorePath<
  E,
  const F extends Fields,
  R = AnyData,
  U = AnyData,
  P = AnyData,
  D = AnyData,
  L = AnyData,
  S = AnyData,
>(pattern: string, spec: CorePathSpec<E, F, R, U, P, D, L, S>): CorePath<E> {
  return definePath<E, F, R, U, P, D, L, S>(pattern, spec);
}
