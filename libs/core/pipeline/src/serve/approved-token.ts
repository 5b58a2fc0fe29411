/* The token that a held request creates is what its approvers saw, or less. */
import { RequestError } from '@coffer/sdk';
import type { TokenPreview } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { ServingRun } from '../run.ts';
import { rehearseRead } from './rehearsed-read.ts';

/**
 * See `HeldRequest.token`. Has no effects.
 *
 * @throws RequestError for temporary access that no approval could grant: its requester should not wait for one
 */
export async function previewToken(run: ServingRun, tx: Transaction): Promise<TokenPreview | null | undefined> {
  const { path, route } = run;
  if (!path.previewToken || route.mount.entry.external) return undefined;
  const preview = await rehearseRead(run, tx, path.previewToken);
  if (!(preview instanceof RequestError)) return preview;
  if (preview.detail?.type === 'temporary-access-denied') throw preview;
  return null;
}

const isSubset = (names: readonly string[], all: readonly string[]): boolean =>
  names.every((name) => all.includes(name));

/** @param limit 0 for none, like `value` */
const isWithin = (value: number, limit: number): boolean => limit === 0 || (value > 0 && value <= limit);

/** Returns the name of a field in which a token goes beyond the approved one, if there is any. */
export function excessOf(token: TokenPreview, approved: TokenPreview): string | undefined {
  const isBound = token.boundCidrs.length > 0 && isSubset(token.boundCidrs, approved.boundCidrs);
  const holds = {
    policies: isSubset(token.policies, approved.policies),
    identity_policies: isSubset(token.identityPolicies, approved.identityPolicies),
    delegated: approved.isDelegated || !token.isDelegated,
    type: token.type === approved.type,
    orphan: approved.isOrphan || !token.isOrphan,
    ttl: isWithin(token.ttlSeconds, approved.ttlSeconds),
    max_ttl: isWithin(token.maxTtlSeconds, approved.maxTtlSeconds),
    num_uses: isWithin(token.numUses, approved.numUses),
    bound_cidrs: approved.boundCidrs.length === 0 || isBound,
  };
  return Object.entries(holds).find(([, isMet]) => !isMet)?.[0];
}
