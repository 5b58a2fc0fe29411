import { parseFrozen } from '@coffer/core-records';
import type { QuotaPlace } from './quota-place.ts';

/** How clients are told apart. As in Vault, `entity` stands for the entity of the token, where it has one. */
export const GROUPINGS = ['ip', 'none', 'entity_then_ip', 'entity_then_none'] as const;
export type Grouping = (typeof GROUPINGS)[number];

/** A rate limit quota as stored. Each client has a limit of its own, on each node. */
export interface RateLimit extends QuotaPlace {
  /** How many requests an interval has room for. */
  readonly rate: number;
  readonly intervalSeconds: number;
  /** How long a client that went beyond the limit is refused everything; 0: until the interval is over. */
  readonly blockSeconds: number;
  /** Optional in stored records: `ip`. */
  readonly groupBy?: Grouping;
  /** In the place of `rate`, for who has no entity; absent: the same. */
  readonly secondaryRate?: number;
}

export const countsEntities = ({ groupBy }: RateLimit): boolean => groupBy?.startsWith('entity_') ?? false;

export function parseRateLimit(bytes: Uint8Array): RateLimit {
  return parseFrozen(bytes) as RateLimit;
}
