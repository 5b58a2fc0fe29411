import { parseFrozen, placeOf } from '@coffer/core-records';
import type { ControlGroup } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

/** The storage key of a namespace's limit. */
export const holdingLimitKey = ({ id }: NamespaceRef): string => `${placeOf(id)}sys/control-group-config`;

/** As long as nothing else is said, a request waits for a day at most. */
const SECONDS_BY_DEFAULT = 24 * 3600;

export interface HoldingLimit {
  /** As it was written, which is how clients want to read it. */
  readonly maxTtl: string;
  readonly maxTtlSeconds: number;
}

export const parseHoldingLimit = (bytes: Uint8Array): HoldingLimit => parseFrozen(bytes) as HoldingLimit;

/** How long a request waits for approval, in seconds. A namespace can only shorten the root namespace's limit. */
export async function holdingSeconds(
  tx: Transaction,
  { ttlSeconds }: ControlGroup,
  namespace: NamespaceRef,
): Promise<number> {
  const limitOf = async (of: NamespaceRef): Promise<number | undefined> =>
    (await tx.getParsed(holdingLimitKey(of), parseHoldingLimit))?.maxTtlSeconds;
  const limit = (await limitOf(ROOT_NAMESPACE)) ?? SECONDS_BY_DEFAULT;
  return Math.min(ttlSeconds ?? limit, (await limitOf(namespace)) ?? limit, limit);
}
