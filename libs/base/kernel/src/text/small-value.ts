import { SLICE_LENGTH } from '../scheduling/slices.ts';

/** What a member or item counts for beside its text, in characters: a small value has at most 256. */
const MEMBER_LENGTH = SLICE_LENGTH / 256;

/** Whether a value is at most one slice of work to serialize or hash. It looks no further than that. */
export const isSmallValue = (value: unknown): boolean => lengthLeft(value, SLICE_LENGTH) >= 0;

function lengthLeft(value: unknown, left: number): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return left - value.length;
  if (typeof value !== 'object' || value === null) return left;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && left >= 0; at++) left = lengthLeft(value[at], left - MEMBER_LENGTH);
    return left;
  }
  // With `for...in`, V8 deoptimizes this function again and again.
  for (const name of Object.keys(value)) {
    if (left < 0) break;
    left = lengthLeft((value as Record<string, unknown>)[name], left - MEMBER_LENGTH - name.length);
  }
  return left;
}
