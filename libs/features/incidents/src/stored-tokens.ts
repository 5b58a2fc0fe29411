import { isWithin } from '@coffer/core-router';
import type { NamespaceTree, TokenEntry, TokenLineage, TokenStore } from '@coffer/core-api';
import { clientName, loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

/** What incident response keeps of a token that the token store knows. */
export interface StoredToken extends Pick<
  TokenEntry,
  'saltedId' | 'accessor' | 'namespace' | 'displayName' | 'entityId' | 'createdMs' | 'ttlSeconds' | 'expiresMs'
> {
  readonly type: 'service' | 'wrapping' | 'batch';
  readonly clientName?: string;
  /** A salted ID, or ''. */
  readonly creator: string;
  /** Of an orphan: the last entity in its chain of creators. It also finds those from before the creator index. */
  readonly makerId?: string | undefined;
  /** When it was read. */
  readonly isValid: boolean;
  /** Of the credential that it logged in with. */
  readonly credentialId?: string | undefined;
}

export interface StoredTokensDeps {
  readonly tokens: { readonly revocable: Pick<TokenStore, 'all'> } & Pick<
    TokenLineage,
    'descendants' | 'formerCreators'
  >;
  readonly namespaces: Pick<NamespaceTree, 'within'>;
}

/** @param idFields see `IssuedCredential.loginField` */
export function storedOf(token: TokenEntry, idFields: readonly string[] = []): StoredToken {
  const {
    saltedId,
    accessor,
    parent: creator,
    namespace,
    displayName,
    entityId,
    createdMs,
    ttlSeconds,
    expiresMs,
  } = token;
  return {
    saltedId,
    accessor,
    creator,
    namespace,
    displayName,
    entityId,
    createdMs,
    ttlSeconds,
    expiresMs,
    type: token.wrapping ? 'wrapping' : token.type,
    clientName: clientName(token),
    makerId: creator === '' ? (token.laterMakerIds?.at(-1) ?? token.makerId) : undefined,
    isValid: true,
    credentialId: idFields.map((name) => token.internal?.[name]).find((id) => typeof id === 'string'),
  };
}

/** The valid service tokens of a namespace and of those below it, and ended tokens that have descendants. */
export async function* storedTokens(
  { tokens, namespaces }: StoredTokensDeps,
  within: NamespaceRef,
  idFields: readonly string[] = [],
): AsyncGenerator<StoredToken> {
  for await (const token of tokens.formerCreators())
    if (isWithin(token.namespace, within)) yield { ...token, isValid: false };
  for await (const namespace of namespaces.within(within))
    for await (const token of tokens.revocable.all(namespace)) {
      await loopShare();
      yield storedOf(token, idFields);
    }
}

/** Children and orphans at any depth, creators first. Needs no audit log. */
export async function* descendantsOf(
  { tokens }: StoredTokensDeps,
  saltedId: string,
  within: NamespaceRef,
): AsyncGenerator<StoredToken> {
  for await (const token of tokens.descendants(saltedId)) if (isWithin(token.namespace, within)) yield token;
}
