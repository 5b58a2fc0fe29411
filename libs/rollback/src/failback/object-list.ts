import { LOST_IMPACTS } from '@coffer/sdk';
import { mountOfKey } from '../comparison/describe-key.ts';
import type { StoredObject } from './stored-report.ts';

/** Of each list in a report, which is one response. */
export const OBJECTS_MAX = 20_000;

/** Within an impact, revocations and the core come first, so that a large mount does not displace them. */
function rankOf({ impact, change, key, isGone }: StoredObject): number {
  if (isGone) return 2;
  const within = change === 'revoked' ? 0 : 1 + Number(mountOfKey(key) !== undefined);
  return LOST_IMPACTS.indexOf(impact) * 3 + within;
}

/** Keeps the most urgent objects, and counts the others. */
export class ObjectList {
  readonly #byRank: StoredObject[][] = [];
  #count = 0;

  add(object: StoredObject): void {
    (this.#byRank[rankOf(object)] ??= []).push(object);
    if (++this.#count > OBJECTS_MAX) this.#byRank.findLast((objects?: StoredObject[]) => objects?.length)?.pop();
  }

  /** Most urgent first. */
  get objects(): readonly StoredObject[] {
    return this.#byRank.flat();
  }

  get omitted(): number {
    return Math.max(0, this.#count - OBJECTS_MAX);
  }
}
