import type { DependentsCaller, GrantRequest, LiveMount } from '@coffer/core-api';
import { permits, unknownPolicyWarnings } from '@coffer/core-authorizer';
import { visibleLine } from '@coffer/kernel';
import type { LoginGrant } from '@coffer/sdk';
import type { ClientsDeps } from './client-directory.ts';
import { aliasOf, aliasOwner } from './client-names.ts';
import { commandIn } from './command-in.ts';

/** An alias does not record its logins. One that an operator created this recently is meant for the new user. */
const NEW_ALIAS_MS = 10 * 60_000;

/** Names the entity that a new user will log in as, unless an operator has just prepared it. */
async function existingEntityWarnings(
  deps: ClientsDeps,
  caller: DependentsCaller,
  mount: LiveMount,
  user: LoginGrant,
): Promise<readonly string[]> {
  if (user.type !== 'user' || !user.hasCredentials || !user.alias) return [];
  const entity = await aliasOwner(deps.barrier, mount, user.alias.name);
  const alias = entity && aliasOf(entity, mount, user.alias.name);
  if (!alias) return [];
  const isPrepared = !entity.name.startsWith('entity_') && deps.clock.nowMs() - alias.createdMs < NEW_ALIAS_MS;
  if (isPrepared && !entity.disabled) return [];
  const { namespace } = mount.entry;
  if (!permits(caller, { namespace, path: `identity/entity/id/${entity.id}`, operation: 'read' }))
    return [
      'This name already belongs to an entity, which decides what the new user can do. For another person, choose another name.',
    ];
  const effect = entity.disabled
    ? 'which is disabled: the new user cannot log in'
    : 'whose policies, groups and MFA the new user gets';
  const command = commandIn(namespace, 'delete', `identity/entity-alias/id/${alias.id}`);
  return [
    `This name already belongs to the entity "${visibleLine(entity.name)}", ${effect}. For another person, run: ${command}`,
  ];
}

function namedPolicies({ route, values }: Pick<GrantRequest, 'route' | 'values'>): readonly string[] {
  const named = Object.entries(values).flatMap(([key, value]) =>
    route.path?.fields[key]?.spelling === 'policy-name' ? value : [],
  );
  // Token roles take globs too.
  return named.filter((name): name is string => typeof name === 'string' && !name.includes('*'));
}

/** Returns the advice for a request that has written a user or role. */
export async function grantWarnings(
  deps: ClientsDeps,
  request: Omit<GrantRequest, 'isDeletion'>,
  grant: LoginGrant,
  isNew: boolean,
): Promise<readonly string[]> {
  const { caller, route } = request;
  const { namespace } = route.mount.entry;
  const ofName = isNew ? await existingEntityWarnings(deps, caller, route.mount, grant) : [];
  const ofPolicies = await unknownPolicyWarnings(deps.policies(), caller, namespace, namedPolicies(request));
  return [...ofName, ...ofPolicies];
}
