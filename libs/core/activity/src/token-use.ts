import { clientIdOf } from '@coffer/core-authorizer';
import type { Router, TokenEntry } from '@coffer/core-api';

/** One of those who use the cluster. */
export interface Client {
  readonly id: string;
  readonly kind: 'entity' | 'non-entity-token';
  readonly namespaceId: string;
  /** Accessor of the auth method that made the token; '' where it is gone. */
  readonly mount: string;
}

/** What is known of the uses of one token since they were last written down. */
export interface TokenUse {
  readonly saltedId: string;
  readonly type: TokenEntry['type'];
  /** Milliseconds since 1970, as are those of the last use. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Undefined for root tokens, and for those that unwrap: they count as nobody, as in Vault. */
  readonly client?: Client | undefined;
}

export function clientOf(token: TokenEntry, router: Router): Client | undefined {
  const { entityId, namespace, path, policies } = token;
  if (token.wrapping || policies.includes('root')) return undefined;
  const mount = router.mount(namespace, path)?.entry.accessor ?? '';
  const kind = entityId === '' ? 'non-entity-token' : 'entity';
  return { id: clientIdOf(token), kind, namespaceId: namespace.id, mount };
}
