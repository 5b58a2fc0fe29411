import type { NamespaceTree, TokenEntry, TokenStore } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

/** What incident response keeps of a valid service token. */
export type StoredToken = Pick<
  TokenEntry,
  'saltedId' | 'accessor' | 'parent' | 'namespace' | 'displayName' | 'entityId' | 'createdMs' | 'expiresMs'
> & { readonly type: 'service' | 'wrapping' };

export interface StoredTokensDeps {
  readonly tokens: Pick<TokenStore, 'all'>;
  readonly namespaces: Pick<NamespaceTree, 'childNames' | 'resolve'>;
}

/** The valid service tokens of a namespace and of those below it. */
export async function* storedTokens(deps: StoredTokensDeps, within: NamespaceRef): AsyncGenerator<StoredToken> {
  for await (const token of deps.tokens.all(within)) {
    await loopShare();
    const { saltedId, accessor, parent, namespace, displayName, entityId, createdMs, expiresMs } = token;
    const type = token.wrapping ? 'wrapping' : 'service';
    yield { saltedId, accessor, parent, namespace, displayName, entityId, createdMs, expiresMs, type };
  }
  for (const name of await deps.namespaces.childNames(within)) {
    const { namespace } = await deps.namespaces.resolve(within.path + name, '');
    if (namespace.id !== '') yield* storedTokens(deps, namespace);
  }
}
