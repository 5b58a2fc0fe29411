/*
 * Adds and removes roles. A policy does not show who added a role, so the mount records those that it adds, and removes
 * no others. A policy is written even if it seems to need no change: the read may be stale, and the etag reveals that.
 */
import { RequestError, badRequest, collection } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { storedAccounts } from './account.ts';
import type { Account } from './account.ts';
import type { Bindings } from './bindings.ts';
import type { Gcp } from './gcp.ts';
import { hasStatus, ignoreMissing, isRejection } from './google-error.ts';
import { readPolicy } from './iam-policy.ts';
import { resourceId } from './resource.ts';

export interface Grant {
  readonly resource: string;
  readonly role: string;
  /** The address is unique, so a deleted account that has it is the mount's too. */
  readonly isOfRoleset: boolean;
}

/** By email address. */
export const ownGrants = collection<readonly Grant[]>('grants/');

export const grantsOf = (bindings: Bindings, isOfRoleset = false): Grant[] =>
  Object.entries(bindings).flatMap(([resource, roles]) => roles.map((role) => ({ resource, role, isOfRoleset })));

export const describeGrant = ({ role, resource }: Grant): string => `${role} on ${resource}`;

export function without(grants: readonly Grant[], others: readonly Grant[]): Grant[] {
  const idOf = ({ resource, role }: Grant): string => `${resourceId(resource)} ${role}`;
  const ids = new Set(others.map(idOf));
  return grants.filter((grant) => !ids.has(idOf(grant)));
}

/** Ignores the order, and the form in which a resource is named. */
export function haveSameGrants(one: Bindings, other: Bindings): boolean {
  const grants = grantsOf(one);
  const others = grantsOf(other);
  return without(grants, others).length === 0 && without(others, grants).length === 0;
}

export async function recordGrants(view: StorageView, email: string, added: readonly Grant[]): Promise<Grant[]> {
  const before = (await ownGrants.get(view, email)) ?? [];
  const unrecorded = without(added, before);
  if (unrecorded.length > 0) ownGrants.put(view, email, [...before, ...unrecorded]);
  return unrecorded;
}

export async function forgetGrants(view: StorageView, email: string, removed: readonly Grant[]): Promise<void> {
  const rest = without((await ownGrants.get(view, email)) ?? [], removed);
  if (rest.length > 0) ownGrants.put(view, email, rest);
  else ownGrants.delete(view, email);
}

/** The roles that the mount added, and that none of its accounts still needs. */
export async function unusedGrants(gcp: Gcp, view: ReadableView, email: string): Promise<Grant[]> {
  const users = [...gcp.reserved.values(), ...(await storedAccounts(view))].filter((one) => one.email === email);
  const needed = users.flatMap(({ bindings }) => grantsOf(bindings));
  return without((await ownGrants.get(view, email)) ?? [], needed);
}

const byResource = (grants: readonly Grant[]): Map<string, Grant[]> => Map.groupBy(grants, ({ resource }) => resource);
const isConflict = (error: Error): boolean => hasStatus(error, 409, 412);

/** @returns the account's other roles on the same resources, as far as the mount has no record of them */
export function grantRoles(gcp: Gcp, account: Account, isOfRoleset: boolean, signal: AbortSignal): Promise<Grant[]> {
  const { email, bindings } = account;
  const isTransient = (error: Error): boolean =>
    isConflict(error) ||
    // eslint-disable-next-line no-restricted-syntax -- Google has one code for an unknown account and an unknown role
    (gcp.isNew(account) && hasStatus(error, 400) && error.message.includes(`${email} does not exist`));
  gcp.reserved.set(account.revision, { email, bindings });
  return gcp.roleChanges.run(email, async () => {
    const found: Record<string, readonly string[]> = {};
    for (const [resource, grants] of byResource(grantsOf(bindings, isOfRoleset)))
      await gcp.retry(signal, isTransient, async () => {
        const policy = await readPolicy(gcp, resource, signal);
        const roles = policy.rolesOf(email);
        found[resource] = roles;
        const missing = grants.filter(({ role }) => !roles.includes(role));
        for (const { role } of missing) policy.add(role, email);
        const recorded = await gcp.mount.transact((view) => recordGrants(view, email, missing));
        await gcp.mount.system.replicated?.();
        await policy.write().catch(async (error: unknown) => {
          // The conflicting writer may have added the same role.
          if (isRejection(error)) await gcp.mount.transact((view) => forgetGrants(view, email, recorded));
          throw error;
        });
      });
    return without(grantsOf(found), [...grantsOf(bindings), ...((await ownGrants.get(gcp.mount.view, email)) ?? [])]);
  });
}

export function revokeUnusedRoles(gcp: Gcp, email: string, signal: AbortSignal): Promise<void> {
  return gcp.roleChanges.run(email, async () => {
    const failures: string[] = [];
    for (const [resource, grants] of byResource(await unusedGrants(gcp, gcp.mount.view, email)))
      try {
        await gcp.retry(signal, isConflict, async () => {
          const policy = await readPolicy(gcp, resource, signal).catch(ignoreMissing);
          for (const { role, isOfRoleset } of grants) policy?.remove(role, email, isOfRoleset);
          await policy?.write();
        });
        await gcp.mount.transact((view) => forgetGrants(view, email, grants));
      } catch (error) {
        // One failing resource must not keep the roles on the others.
        if (!(error instanceof RequestError)) throw error;
        failures.push(error.message);
      }
    if (failures.length > 0) throw badRequest(failures.join('; '));
  });
}
