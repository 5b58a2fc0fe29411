import { parseFrozen } from '@coffer/core-records';
import type { QuotaPlace } from './quota-place.ts';

/** A lease count quota as stored. */
export interface LeaseLimit extends QuotaPlace {
  readonly maxLeases: number;
  /** Its leases are counted under this id. A quota that begins to be for something else gets a new one. */
  readonly countId: string;
}

export function parseLeaseLimit(bytes: Uint8Array): LeaseLimit {
  return parseFrozen(bytes) as LeaseLimit;
}
