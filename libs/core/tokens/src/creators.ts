/* A token keeps the MFA, approval and CIDR conditions of the tokens that it was created through. */
import { isDeepStrictEqual } from 'node:util';
import type { Creator, NewToken, PolicyStore, TokenEntry, TokenStore } from '@coffer/core-api';
import { hasConditions } from '@coffer/core-authorizer';
import type { Requester } from '@coffer/core-authorizer';
import { badRequest } from '@coffer/sdk';
import { ANCESTORS_MAX } from './ancestors.ts';

/** The rules of each are read for each request. */
const CREATORS_MAX = 64;

type Created = Pick<NewToken, 'namespace' | 'policies' | 'entityId' | 'role'>;

const hasAllOf = (one: Created, other: Created): boolean =>
  one.namespace.id === other.namespace.id && other.policies.every((name) => one.policies.includes(name));

/** Whether a token took only policies of its creator, and so needed neither `sudo` nor a role. */
const narrows = (token: Created, creator: Created): boolean => token.role === '' && hasAllOf(creator, token);

/** Nothing where the token's own policies have all conditions of its creator's. */
function asCreator(token: Created, creator: TokenEntry): readonly Creator[] {
  const { namespace, policies, entityId, loginAlias, noIdentityPolicies } = creator;
  const isAlike = entityId === token.entityId && narrows(token, creator) && hasAllOf(token, creator);
  if (isAlike || policies.includes('root')) return [];
  return [{ namespace, policies, entityId, noIdentityPolicies, ...(loginAlias && { loginAlias }) }];
}

/** See `TokenStore.creatorsOf`. */
export async function findCreators(
  tokens: Pick<TokenStore, 'bySaltedId'>,
  entry: TokenEntry,
): Promise<readonly Creator[]> {
  const found: Creator[] = [];
  let token = entry;
  for (let depth = 0; !token.creators && depth < ANCESTORS_MAX; depth++) {
    const id = token.parent || token.creator;
    const creator = id ? await tokens.bySaltedId(id) : undefined;
    if (!creator || !narrows(token, creator)) break;
    found.push(...asCreator(token, creator));
    token = creator;
  }
  return [...(token.creators ?? []), ...found];
}

/** A new token with its creators. @throws RequestError `bad-request` for too many */
export async function withCreators(
  tokens: Pick<TokenStore, 'bySaltedId'>,
  policies: Pick<PolicyStore, 'snapshotOf'>,
  token: NewToken,
  creator: TokenEntry,
  { principal, decision, verifiedMfa = [] }: Requester,
): Promise<NewToken> {
  const earlier = await findCreators(tokens, creator);
  const below = decision?.policyNamespace?.path;
  const restrictedDownTo = below?.slice(0, below.slice(0, -1).lastIndexOf('/') + 1);
  const isRestricted = below !== undefined || earlier.some((one) => one.restrictedDownTo !== undefined);
  // A batch token would get longer.
  if (token.type === 'batch' && !isRestricted && principal && !hasConditions(principal)) return token;
  const keepsEntity = token.entityId === creator.entityId && token.namespace.id === creator.namespace.id;
  const [own] = asCreator(token, creator);
  const live = [...earlier, ...(own ? [own] : [])].filter(
    (one) => one.entityId !== '' && one.entityId === creator.entityId && !one.entityViews,
  );
  // Such a token keeps its access when the creator's entity loses a group, or is deleted.
  const snapshots = keepsEntity ? [] : await Promise.all(live.map((one) => policies.snapshotOf(one)));
  const added = [own, ...snapshots].flatMap((one) =>
    one ? { ...one, ...(restrictedDownTo !== undefined && { restrictedDownTo }) } : [],
  );
  const passed = keepsEntity && narrows(token, creator) ? [] : verifiedMfa;
  const creators = [...earlier, ...added]
    .map((one: Creator) =>
      passed.length > 0 && one.entityId === creator.entityId ? { verifiedMfa: passed, ...one } : one,
    )
    .filter((one, at, all) => all.findIndex((other) => isDeepStrictEqual(one, other)) === at);
  if (creators.length > CREATORS_MAX)
    throw badRequest(
      `policies: a token can keep the conditions of at most ${String(CREATORS_MAX)} sets of policies: log in again`,
    );
  return { ...token, creators };
}
