/* Withdraws access in the transaction that deletes or narrows a user or role of an auth method. */
import type { Clients, GrantChanges, GrantName, LiveMount, Route } from '@coffer/core-api';
import { grantAt } from '@coffer/core-records';
import { isCorrupt } from '@coffer/kernel';
import { areWithin, grantOfPath, policyNames } from '@coffer/sdk';
import type { JsonObject, LoginGrant } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { putEntity } from '../entities.ts';
import type { ClientsDeps } from './client-directory.ts';
import { aliasOf, aliasOwner } from './client-names.ts';
import { grantWarnings } from './grant-warnings.ts';

/** The grant cannot be read: the auth method lists none, or its record is damaged. */
const UNKNOWN = 'unknown';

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

function changesBetween(before: LoginGrant, after: LoginGrant): GrantChanges {
  const former = tokenPolicies(before);
  const present = tokenPolicies(after);
  const hasLostPolicy = former.some((policy) => !present.includes(policy));
  const excludesMore = after.excludedPolicies?.some((policy) => !before.excludedPolicies?.includes(policy)) ?? false;
  const hasTighterBlocks = !areWithin(before.parameters.boundCidrs, after.parameters.boundCidrs);
  return {
    isNarrowed: hasLostPolicy || excludesMore || hasTighterBlocks,
    hasGainedPolicy: present.some((policy) => !former.includes(policy)),
  };
}

/**
 * The next user of this name is another person. A disabled entity keeps its alias, which blocks the name.
 *
 * @returns the ID of the entity that has lost the alias
 */
async function deleteAlias(tx: Transaction, mount: LiveMount, aliasName: string): Promise<string | undefined> {
  const entity = await aliasOwner(tx, mount, aliasName);
  if (!entity || entity.disabled) return undefined;
  const alias = aliasOf(entity, mount, aliasName);
  const aliases = entity.aliases.filter((each) => each !== alias);
  await putEntity(tx, { ...entity, aliases }, entity);
  return entity.id;
}

/** Returns the name of the alias that is deleted with a grant. A provider's user is still the same person. */
export function aliasDeletedWith({ type, hasCredentials, alias }: LoginGrant): string | undefined {
  return type === 'user' && hasCredentials ? alias?.name : undefined;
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
  if (!endsTokens(grant)) return;
  const aliasName = aliasDeletedWith(grant);
  const entityId = aliasName === undefined || keepsAlias ? undefined : await deleteAlias(tx, mount, aliasName);
  await deps.tokens().withdrawals.withdrawGrant(tx, mount, grant, entityId);
}

/** See `Clients.watch`. */
export async function watchGrant(
  deps: ClientsDeps,
  ...[tx, { caller, route, values, isDeletion, keepsAlias }]: Parameters<Clients['watch']>
): ReturnType<Clients['watch']> {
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
      if (change.isNarrowed || change.hasGainedPolicy) await withdrawals.markChanged(tx, mount, after, change);
    }
    return after ? grantWarnings(deps, { caller, route, values }, after, before === undefined) : [];
  };
}
