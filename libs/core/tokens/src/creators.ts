/* A token keeps the MFA, approval and CIDR conditions of the tokens that it was created through. */
import { isDeepStrictEqual } from 'node:util';
import type { Creator, NewToken, ResolvedEntity, TokenEntry, TokenStore } from '@coffer/core-api';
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

/** With the policies that its entity has now, for a token that does not lose access when that entity does. */
function withIdentityPolicies(creator: Creator, { policies, descendantPolicies }: ResolvedEntity): readonly Creator[] {
  if (policies.length + descendantPolicies.length === 0) return [];
  const below = descendantPolicies.map((one) => ({ namespace: one.namespace, policies: one.policies, groups: [] }));
  return [
    { ...creator, policies: [...creator.policies, ...policies], noIdentityPolicies: true, descendantPolicies: below },
  ];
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
  const more = {
    ...(verifiedMfa.length > 0 && !(keepsEntity && narrows(token, creator)) && { verifiedMfa }),
    ...(restrictedDownTo !== undefined && { restrictedDownTo }),
  };
  const added = asCreator(token, creator)
    .flatMap((one) => [one, ...(keepsEntity || !principal ? [] : withIdentityPolicies(one, principal.entity))])
    .map((one) => ({ ...one, ...more }))
    .filter((one) => !earlier.some((known) => isDeepStrictEqual(known, one)));
  if (earlier.length + added.length > CREATORS_MAX)
    throw badRequest(
      `policies: a token can keep the conditions of at most ${String(CREATORS_MAX)} sets of policies: log in again`,
    );
  return { ...token, creators: [...earlier, ...added] };
}
