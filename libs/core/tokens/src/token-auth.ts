import type { LiveMount, TokenEntry } from '@coffer/core-api';
import { clientName } from '@coffer/kernel';
import type { TokenAuth } from '@coffer/sdk';

/** A token as `auth` of an answer. @param clientToken '' where the caller knows the accessor only */
export function authOf(
  entry: TokenEntry,
  clientToken: string,
  ttlSeconds: number,
  identityPolicies: readonly string[],
): TokenAuth {
  const shown = entry.noIdentityPolicies ? [] : identityPolicies;
  return {
    clientToken,
    accessor: entry.accessor,
    displayName: entry.displayName,
    clientName: clientName(entry),
    policies: [...new Set([...entry.policies, ...shown])].sort(),
    tokenPolicies: entry.policies,
    ...(shown.length > 0 ? { identityPolicies: shown } : {}),
    metadata: entry.metadata,
    ttlSeconds,
    renewable: entry.renewable,
    entityId: entry.entityId,
    tokenType: entry.type,
    orphan: entry.parent === '',
    numUses: Math.max(entry.numUses, 0),
    ...(entry.type === 'batch' && { issuedMs: entry.createdMs }),
  };
}

/** For a new token that will stop working when a drill or a restore hold ends. */
export const issuanceWarning = ({ type }: TokenEntry, { context }: LiveMount): string | undefined =>
  type === 'batch'
    ? context.system.issuanceWarning?.('the batch token works only on this cluster, and only until that ends')
    : undefined;
