/* A token keeps the MFA, approval and CIDR conditions of the tokens that it was created through. */
import { isDeepStrictEqual } from 'node:util';
import type { Creator, NewToken, RequiredMfa, TokenEntry, TokenStore } from '@coffer/core-api';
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
function asCreator(token: Created, creator: TokenEntry, verifiedMfa: readonly RequiredMfa[] = []): readonly Creator[] {
  const { namespace, policies, entityId, loginAlias, noIdentityPolicies } = creator;
  const isSameEntity = entityId === token.entityId;
  if (policies.includes('root') || (isSameEntity && narrows(token, creator) && hasAllOf(token, creator))) return [];
  const passed = !isSameEntity && verifiedMfa.length > 0 && { verifiedMfa };
  return [{ namespace, policies, entityId, noIdentityPolicies, ...(loginAlias && { loginAlias }), ...passed }];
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
  verifiedMfa: readonly RequiredMfa[] | undefined,
): Promise<NewToken> {
  // It ends with its parent, where they are found, and would get longer.
  if (token.type === 'batch' && token.parent && narrows(token, creator)) return token;
  const earlier = await findCreators(tokens, creator);
  const added = asCreator(token, creator, verifiedMfa).filter(
    (one) => !earlier.some((known) => isDeepStrictEqual(known, one)),
  );
  if (earlier.length + added.length > CREATORS_MAX)
    throw badRequest(`policies: a chain of tokens can change them at most ${String(CREATORS_MAX)} times: log in again`);
  return { ...token, creators: [...earlier, ...added] };
}
