import type { NamespaceRef } from '@coffer/sdk';
import type { TokenEntry } from '@coffer/core-api';

/** What an audit log tells of a token that rules depend on. */
export interface TokenLikeness {
  readonly policies: readonly string[];
  /** '' for none. */
  readonly entityId: string;
}

/** A token that has the same rules, and is good for nothing else. */
export const tokenLike = ({ policies, entityId }: TokenLikeness, namespace: NamespaceRef): TokenEntry => ({
  saltedId: '',
  accessor: '',
  parent: '',
  policies,
  path: '',
  metadata: null,
  displayName: '',
  namespace,
  type: 'service',
  createdMs: 0,
  lastRenewedMs: 0,
  ttlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  expiresMs: 0,
  renewable: false,
  numUses: 0,
  boundCidrs: [],
  role: '',
  entityId,
  noIdentityPolicies: false,
});
