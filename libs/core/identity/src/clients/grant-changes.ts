/* Withdraws access in the transaction that deletes or narrows a user or role of an auth method. */
import type { Clients, GrantChanges, GrantName, GrantRequest, LiveMount, Route } from '@coffer/core-api';
import { grantAt } from '@coffer/core-records';
import { isCorrupt } from '@coffer/kernel';
import { areWithin, grantOfPath, policyNames } from '@coffer/sdk';
import type { JsonObject, LoginGrant } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { ClientsDeps } from './client-directory.ts';
import { entitiesOfUser } from './client-names.ts';
import { grantWarnings } from './grant-warnings.ts';
import { checkNewUser, deleteUserAlias } from './user-alias.ts';

/** The grant cannot be read: the auth method lists none, or its record is damaged. */
const UNKNOWN = 'unknown';
const TRUSTS_NOBODY: GrantChanges = { isNarrowed: false, hasGainedPolicy: false, hasTighterBindings: true };

async function readGrant(
  tx: Transaction,
  route: Route,
  values: JsonObject,
): Promise<LoginGrant | typeof UNKNOWN | undefined> {
  if (!route.mount.type.loginGrants) return UNKNOWN;
  try {
    return await grantAt(tx, route, values);
  } catch (error) {
    // A damaged record is repaired by replacing or deleting it.
    if (isCorrupt(error)) return UNKNOWN;
    throw error;
  }
}

function tokenPolicies({ policies, parameters }: LoginGrant): readonly string[] {
  return policyNames(parameters.noDefaultPolicy ? policies : [...policies, 'default']);
}

function hasTighterBindings({ bindings: before = {} }: LoginGrant, { bindings: after = {} }: LoginGrant): boolean {
  return Object.entries(after).some(([name, accepted]) => {
    if (!accepted?.length) return false;
    const former = before[name];
    const present = new Set(accepted);
    return !former?.length || former.some((value) => !present.has(value));
  });
}

function changesBetween(before: LoginGrant, after: LoginGrant): GrantChanges {
  const former = tokenPolicies(before);
  const present = tokenPolicies(after);
  const hasLostPolicy = former.some((policy) => !present.includes(policy));
  const excludesMore = after.excludedPolicies?.some((policy) => !before.excludedPolicies?.includes(policy)) ?? false;
  const hasTighterBlocks = !areWithin(before.parameters.boundCidrs, after.parameters.boundCidrs);
  return {
    isNarrowed: hasLostPolicy || excludesMore || hasTighterBlocks,
    hasGainedPolicy: present.some((policy) => !former.includes(policy)),
    hasTighterBindings: hasTighterBindings(before, after),
  };
}

/** Deleting a group's mapping or a configuration only takes policies away, which renewals notice. */
export const endsTokens = ({ type }: GrantName): boolean => type === 'user' || type === 'role';

async function withdraw(
  deps: ClientsDeps,
  tx: Transaction,
  mount: LiveMount,
  grant: LoginGrant,
  keepsAlias = false,
): Promise<void> {
  if (grant.type === 'config') await deps.tokens().withdrawals.markChanged(tx, mount, grant, TRUSTS_NOBODY);
  if (!endsTokens(grant)) return;
  const entityIds = grant.type === 'user' ? await entitiesOfUser(deps, mount, grant) : [];
  const formerEntityId = await deleteUserAlias(tx, mount, grant, keepsAlias);
  await deps.tokens().withdrawals.withdrawGrant(tx, mount, grant, { entityIds, formerEntityId });
}

/** See `Clients.watch`. */
export async function watchGrant(
  deps: ClientsDeps,
  tx: Transaction,
  request: GrantRequest,
): ReturnType<Clients['watch']> {
  const { caller, route, values, isDeletion, keepsAlias } = request;
  const { mount } = route;
  const before = await readGrant(tx, route, values);
  return async () => {
    const { withdrawals } = deps.tokens();
    if (before === UNKNOWN) {
      const deleted = isDeletion ? grantOfPath(route.relativePath) : undefined;
      if (deleted) await withdrawals.withdrawGrant(tx, mount, deleted);
      return [];
    }
    const after = await grantAt(tx, route, values);
    if (before && !after) await withdraw(deps, tx, mount, before, keepsAlias);
    if (before && after) {
      const change = changesBetween(before, after);
      if (Object.values(change).includes(true)) await withdrawals.markChanged(tx, mount, after, change);
    }
    if (!after) return [];
    const ofName = before ? [] : await checkNewUser(tx, caller, mount, after);
    return [...ofName, ...(await grantWarnings(deps, request))];
  };
}
