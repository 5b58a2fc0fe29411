import type { LostObject } from '@coffer/sdk';
import type { Difference } from './differences.ts';

const UNPROVEN = 'It is not known which cluster wrote this last: check that first.';
/** Users choose the names in a path, and clients normalize paths. */
const AMBIGUOUS_PATH = /(?:^|\/)\.{0,2}(?:\/|$)|\\|\s$|\p{Cc}/u;

/** Drops a request that could hit another object, undo a write of the new primary, or repeat a restore's rollback. */
export function withSafeRequest(
  object: LostObject,
  { isFromBeforeFork }: Pick<Difference, 'isFromBeforeFork'>,
  isLogged: boolean,
): LostObject {
  if (!object.repeat) return object;
  if (AMBIGUOUS_PATH.test(object.repeat.path)) return { ...object, repeat: undefined };
  const isProven = isFromBeforeFork || (object.change === 'revoked' && (isLogged || object.resolvedBy !== undefined));
  return isProven ? object : { ...object, repeat: undefined, remedy: `${UNPROVEN} ${object.remedy}` };
}
