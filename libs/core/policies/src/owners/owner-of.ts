import type { CoreRequestContext, KnownParts, Owner } from '@coffer/core-api';
import { requireLastingAccess } from '@coffer/core-authorizer';
import { assert, clientName } from '@coffer/kernel';

/** Clients choose how deep a tree of tokens is. */
const ANCESTORS_MAX = 256;

/** See `Owners.of`. */
export async function ownerOf(
  { tokens, router }: Pick<KnownParts, 'tokens' | 'router'>,
  { token, request, nowMs }: CoreRequestContext,
): Promise<Owner> {
  assert(token !== undefined, 'only a request with a token can own something');
  requireLastingAccess({ token }, 'what it sets up');
  const { namespace, policies, entityId, loginAlias, noIdentityPolicies, actorId, makerId, laterMakerIds } = token;
  let first = token;
  // Terraform works with a child token, and revokes it.
  for (let depth = 0; first.parent !== '' && first.role === '' && depth < ANCESTORS_MAX; depth++) {
    const parent = await tokens.bySaltedId(first.parent);
    if (parent?.namespace.id !== namespace.id || parent.policies.includes('root')) break;
    first = parent;
  }
  const { saltedId, type, expiresMs, role, path, internal } = first;
  const names = { role: internal?.role, name: internal?.name, username: internal?.username };
  const mountAccessor = /^auth\/(?!token\/)/.test(path) ? router.mount(namespace, path)?.entry.accessor : undefined;
  const holder = { namespace, policies, entityId, noIdentityPolicies, actorId, ...(loginAlias && { loginAlias }) };
  return {
    ...holder,
    name: clientName(token, request.namespace),
    sinceMs: nowMs,
    makerIds: makerId ? [makerId, ...(laterMakerIds ?? [])] : [],
    origin: { saltedId, type, expiresMs, role, mountAccessor, names, policies: first.policies },
  };
}
