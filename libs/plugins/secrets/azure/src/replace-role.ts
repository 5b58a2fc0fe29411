import { isDeepStrictEqual } from 'node:util';
import { RequestError, badRequest } from '@coffer/sdk';
import type { RequestContext, StorageView } from '@coffer/sdk';
import { without } from './azure-object.ts';
import type { Azure, Tenant } from './azure.ts';
import { Creation } from './creation.ts';
import type { Begin } from './creation.ts';
import { refuseOwnApplication } from './own-application.ts';
import { pendingRemoval, removePending } from './removal.ts';
import { lookUpRole } from './role-lookup.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';
import { warnOfAssignments, warnOfMemberships } from './unrecorded-access.ts';

interface Write {
  readonly name: string;
  readonly before: Role | undefined;
  readonly wanted: Role;
  readonly warn: (text: string) => void;
}

async function provision(tenant: Tenant, { name, before, wanted, warn }: Write, begin: Begin): Promise<Role> {
  const role = await lookUpRole(tenant, wanted, before);
  refuseOwnApplication(role, tenant.clientId);
  if (!role.persistsApp) return role;
  const creation = new Creation(tenant, name, role, begin);
  if (role.persistent) {
    const azureRoles = [...(before?.azureRoles ?? []), ...(role.azureRoles ?? [])];
    await warnOfAssignments(tenant, role.persistent, azureRoles, warn);
    await warnOfMemberships(role.persistent, creation.groupsOf(role.persistent.id), warn);
  }
  // Display names are limited in length, and role names are not.
  const persistent = await creation.withGrants(
    role.persistent ?? (await creation.principal(`vault-${name.slice(0, 64)}`)),
  );
  return { ...role, application: persistent.application, clientId: persistent.clientId, persistent };
}

/**
 * Writes or deletes a role. Objects of `persist_app` are created before it is stored and removed afterwards, so that a
 * stored role never lacks one, whenever the node fails.
 *
 * @throws RequestError
 */
export async function replaceRole(
  azure: Azure,
  context: RequestContext,
  name: string,
  wanted: Role | undefined,
): Promise<void> {
  const before = await roles.get(context.view, name);
  const intent = { ...pendingRemoval, onlyCreates: !before?.persistent };
  const remaining = await context.outside(intent, async (begin, signal) => {
    // The handler runs again after this work, and only the warnings of its last run are returned.
    const warnings: string[] = [];
    const warn = (text: string): void => void warnings.push(text);
    const after = wanted && (await provision(await azure.tenant(signal), { name, before, wanted, warn }, begin));
    const store = async (view: StorageView): Promise<void> => {
      const now = await roles.get(view, name);
      if (![before, after].some((one) => isDeepStrictEqual(now, one)))
        throw badRequest(`another request has changed role '${name}'; try again`);
      if (after) roles.put(view, name, after);
      else roles.delete(view, name);
    };
    if (!before?.persistent || !(after ?? before).persistsApp) return { store, warnings };
    const objects = without(before.persistent.objects, after?.persistent?.objects);
    if (objects.length === 0) return { store, warnings };
    const {
      persistent: { server },
      isPermanentlyDeleted,
    } = before;
    const pending = { role: name, server, objects, isPermanentlyDeleted };
    await begin(pending);
    await azure.mount.transact(store);
    await removePending(azure, pending, signal).catch((cause: unknown) => {
      if (!(cause instanceof RequestError)) throw cause;
      const outcome = `the role was ${after ? 'stored' : 'deleted'}, but its former access may remain until a retry in the background succeeds`;
      throw new RequestError('outside-failed', `${outcome}: ${cause.message}`, { cause });
    });
    return { warnings };
  });
  for (const text of remaining.warnings) context.warn(text);
  await remaining.store?.(context.view);
}
