/* What stays valid when a user or role of an auth method is deleted, or loses policies. */
import type { Consequence, Dependent, DependentsSearch, LiveMount, TokenEntry, WithdrawnGrant } from '@coffer/core-api';
import { loginTokenType, permits } from '@coffer/core-authorizer';
import { loopShare, shellWord, visibleLine } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { LoginGrant } from '@coffer/sdk';
import { idsOfEntity } from '../entities.ts';
import type { StoredEntity } from '../records.ts';
import type { ClientsDeps } from './client-directory.ts';
import { aliasOwner } from './client-names.ts';

/** No index leads from a role to its tokens, and the request waits for the search. */
const TOKENS_MAX = 1000;

const left = (text: string, remedy?: string): Consequence => ({ type: 'lease', effect: 'left', text, remedy });
const LEASES = left('leaves the leases of those tokens valid');

/** A command for the mount's namespace. */
export function commandIn({ entry: { namespace } }: LiveMount, command: string, ...words: readonly string[]): string {
  const flags = namespace.path === '' ? [] : [`-namespace=${namespace.path}`];
  return visibleLine(`coffer ${command} ${[...flags, ...words].map(shellWord).join(' ')}`);
}

const removal = (mount: LiveMount, { name }: LoginGrant): string =>
  `To end all access, run: ${commandIn(mount, 'access remove', mount.entry.path + name)}`;

const leasePrefix = ({ prefix }: LiveMount, { loginPath }: LoginGrant): string =>
  loginPath ? `${prefix}${loginPath}/` : prefix;

function isIssuedBy(token: TokenEntry, grant: LoginGrant, entity: StoredEntity | undefined): boolean {
  if (grant.loginPath) return true;
  if (grant.internal) return Object.entries(grant.internal).every(([key, value]) => token.internal?.[key] === value);
  if (grant.alias) return entity !== undefined && idsOfEntity(entity).includes(token.entityId);
  // A token does not record its provider's groups, so it counts if it has all that the group gave.
  return policyNames(grant.policies).every((name) => token.policies.includes(name));
}

/** The valid service tokens of a grant's logins. */
export async function tokensOf(
  deps: ClientsDeps,
  mount: LiveMount,
  grant: LoginGrant,
  entity: StoredEntity | undefined,
): Promise<{ readonly tokens: readonly TokenEntry[]; readonly isComplete: boolean }> {
  const ids = await deps.leases().tokensBelow(mount.entry.namespace, leasePrefix(mount, grant), TOKENS_MAX + 1);
  const tokens: TokenEntry[] = [];
  for (const id of ids.slice(0, TOKENS_MAX)) {
    await loopShare();
    const token = await deps.tokens().bySaltedId(id);
    if (token && isIssuedBy(token, grant, entity)) tokens.push(token);
  }
  return { tokens, isComplete: ids.length <= TOKENS_MAX };
}

/** @param entityId as the caller may see it; undefined where logins have no common entity */
function remedies(
  mount: LiveMount,
  { grant, lostPolicies }: WithdrawnGrant,
  entityId: string | undefined,
): Record<'service' | 'batch', string> {
  // Deleting the mapping of a provider's user only takes policies away, like narrowing.
  if (entityId && !lostPolicies && grant.hasCredentials)
    return { service: removal(mount, grant), batch: removal(mount, grant) };
  const scope = grant.loginPath
    ? `To revoke all tokens of this ${grant.type}`
    : 'Revoke each by its accessor, or to revoke the tokens and leases of ALL clients of this auth method';
  const revokeBatch = commandIn(mount, 'write', 'auth/token/revoke-batch', `entity_id=${entityId ?? 'ID'}`);
  return {
    service: `${scope}, run: ${commandIn(mount, 'token revoke', '-mode=path', leasePrefix(mount, grant).slice(0, -1))}`,
    batch: `To revoke those of an entity, run: ${revokeBatch}`,
  };
}

export async function* remainingAccess(
  deps: ClientsDeps,
  { target, caller }: DependentsSearch,
): AsyncIterable<Dependent> {
  if (target.kind !== 'objects' || !target.withdrawn) return;
  const { mount, namespace, withdrawn } = target;
  const { grant, lostPolicies } = withdrawn;
  const entity = grant.alias && (await aliasOwner(deps.barrier, mount, grant.alias.name));
  const seesEntity =
    !!entity && permits(caller, { namespace, path: `identity/entity/id/${entity.id}`, operation: 'read' });
  const remedy = remedies(mount, withdrawn, entity && (seesEntity ? entity.id : 'ID'));
  const named = (name: string, within = namespace): Pick<Dependent, 'name' | 'isVisible'> => ({
    name: within.path.slice(namespace.path.length) + name,
    isVisible: permits(caller, { namespace: within, path: `sys/leases/lookup/${name}`, operation: 'list' }),
  });
  const found = await tokensOf(deps, mount, grant, entity);
  const tokens = found.tokens.filter(({ policies }) => lostPolicies?.some((name) => policies.includes(name)) ?? true);
  const state = lostPolicies ? 'with their former policies' : 'valid';
  const consequence = left(
    `${tokens.length > 0 ? 'leaves' : 'may leave'} tokens and their children ${state}`,
    remedy.service,
  );
  const unknown = found.isComplete ? undefined : `the search ends after ${String(TOKENS_MAX)} tokens`;
  if (tokens.length > 0 || unknown)
    yield { consequence, ...named(leasePrefix(mount, grant)), count: tokens.length, unknown };
  if (loginTokenType(grant.parameters.type, mount.entry.tuning.tokenType) === 'batch' && (entity || !grant.alias))
    yield {
      consequence: left(`leaves any batch tokens ${state} until they expire`, remedy.batch),
      name: '',
      count: 0,
      isVisible: true,
    };
  if (entity && !entity.disabled && !lostPolicies && grant.type === 'user') {
    const heir = grant.hasCredentials ? 'the next user of this name' : 'a user whom the provider may still admit';
    const text = `leaves the entity, with its policies and groups, to ${heir}`;
    yield {
      consequence: { ...left(text, removal(mount, grant)), type: 'alias' },
      name: entity.name,
      isVisible: seesEntity,
    };
  }
  for (const { saltedId } of tokens)
    for await (const { id, namespace: within } of deps.leases().ofToken(saltedId))
      yield { consequence: LEASES, ...named(id.slice(0, id.lastIndexOf('/') + 1), within) };
}
