import type { StorageIntegrity } from '@coffer/storage';
import type { Digest } from '../../disk/integrity/digest.ts';

/** What is known of one member's data. */
export interface MemberEvidence {
  /** Whether its disk holds what it applied; undefined if that is unknown. */
  readonly isDamaged: boolean | undefined;
  /** The same for members that applied the same records; undefined if it could not be compared. */
  readonly digest: string | undefined;
}

/**
 * Names the outliers if most members agree. While the members that are not compared yet could still give a digest its
 * majority, that is undecided. If no digest can get one, nobody knows which data is right, and all differ.
 */
export function statusOf({ isDamaged, digest }: MemberEvidence, all: readonly MemberEvidence[]): StorageIntegrity {
  if (isDamaged) return 'damaged';
  if (digest === undefined) return 'unknown';
  const isMajority = (count: number): boolean => count * 2 > all.length;
  const agreeing = all.filter((other) => other.digest === digest).length;
  const uncompared = all.filter((other) => other.digest === undefined).length;
  const isContradicted = agreeing + uncompared < all.length;
  if (isContradicted && !isMajority(agreeing)) return isMajority(agreeing + uncompared) ? 'undecided' : 'differs';
  return isDamaged === undefined ? 'unknown' : 'intact';
}

/** A digest from another member's JSON; undefined for anything else. */
export function readDigest(raw: unknown): Digest | undefined {
  const { records, sum } = (raw ?? {}) as Partial<Record<keyof Digest, unknown>>;
  return typeof records === 'number' && typeof sum === 'number' ? { records, sum } : undefined;
}
