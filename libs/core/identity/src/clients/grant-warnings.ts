import type { DependentsCaller, Clients, LiveMount } from '@coffer/core-api';
import { permits, unknownPolicyWarnings } from '@coffer/core-authorizer';
import { grantAt } from '@coffer/core-records';
import { visibleLine } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { LoginGrant } from '@coffer/sdk';
import type { ClientsDeps } from './client-directory.ts';
import { aliasOf, aliasOwner } from './client-names.ts';
import { commandIn, tokensOf } from './remaining-access.ts';

/** An alias does not record its logins. One that an operator created this recently is meant for the new user. */
const NEW_ALIAS_MS = 10 * 60_000;

const tokenPolicies = ({ policies, parameters }: LoginGrant): readonly string[] =>
  policyNames(parameters.noDefaultPolicy ? policies : [...policies, 'default']);

async function reusedName(
  deps: ClientsDeps,
  caller: DependentsCaller,
  mount: LiveMount,
  user?: LoginGrant,
): Promise<string[]> {
  if (!user?.alias || !user.hasCredentials || user.type !== 'user') return [];
  const entity = await aliasOwner(deps.barrier, mount, user.alias.name);
  const alias = entity && aliasOf(entity, mount, user.alias.name);
  if (!alias) return [];
  const isNew = !entity.name.startsWith('entity_') && deps.clock.nowMs() - alias.createdMs < NEW_ALIAS_MS;
  if (isNew && !entity.disabled && (await tokensOf(deps, mount, user, entity)).tokens.length === 0) return [];
  if (
    !permits(caller, { namespace: mount.entry.namespace, path: `identity/entity/id/${entity.id}`, operation: 'read' })
  )
    return [
      'This name already belongs to an entity, which decides what the new user can do. For another person, choose another name.',
    ];
  const effect = entity.disabled
    ? 'which is disabled: the new user cannot log in'
    : 'whose policies, groups and MFA the new user gets';
  const command = commandIn(mount, 'delete', `identity/entity-alias/id/${alias.id}`);
  return [
    `This name already belongs to the entity "${visibleLine(entity.name)}", ${effect}. For another person, run: ${command}`,
  ];
}

async function withdrawal(
  deps: ClientsDeps,
  caller: DependentsCaller,
  mount: LiveMount,
  grant: LoginGrant,
  after: LoginGrant | undefined,
): Promise<readonly string[]> {
  const kept = new Set(after && tokenPolicies(after));
  const lostPolicies = after && tokenPolicies(grant).filter((name) => !kept.has(name));
  if (lostPolicies?.length === 0) return [];
  const place = { namespace: mount.entry.namespace, mount, ...(!after && { path: mount.prefix + grant.path }) };
  const report = await deps
    .dependents()
    .find([{ kind: 'objects', ...place, withdrawn: { grant, lostPolicies } }], caller);
  return deps.dependents().warningsOf(report);
}

/** See `Clients.watch`. */
export async function watchGrant(
  deps: ClientsDeps,
  ...[caller, route, values]: Parameters<Clients['watch']>
): ReturnType<Clients['watch']> {
  const { mount, path } = route;
  const named = Object.entries(values).flatMap(([key, value]) =>
    path?.fields[key]?.spelling === 'policy-name' ? value : [],
  );
  // Token roles take globs too.
  const policies = named.filter((name): name is string => typeof name === 'string' && !name.includes('*'));
  // A damaged record is repaired by replacing or deleting it, so no failure here may fail the request.
  const [before] = await Promise.allSettled([grantAt(deps.barrier, route, values)]);
  return async () => {
    try {
      if (before.status === 'rejected') throw before.reason;
      const after = await grantAt(deps.barrier, route, values);
      return [
        ...(before.value
          ? await withdrawal(deps, caller, mount, before.value, after)
          : await reusedName(deps, caller, mount, after)),
        ...(after ? await unknownPolicyWarnings(deps.policies(), caller, mount.entry.namespace, policies) : []),
      ];
    } catch (error) {
      deps.log.warn('failed to check a change of a user or role', { path: route.spelledPath, error });
      return ["What this change leaves valid is unknown: the search failed, and the server's log says why."];
    }
  };
}
