/* The applications of `persist_app` belong to roles, not to leases. */
import { rolePaths } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { configs } from './azure.ts';
import type { Azure } from './azure.ts';
import { removeFromTenant } from './removal.ts';
import { roles } from './role.ts';
import type { Role } from './role.ts';

const ownsApplication = ({ persistsApp, persistent }: Role): boolean => persistsApp && persistent !== undefined;

/** See `RoleKind.ownsAccount`. */
export async function ownsAccount(view: ReadableView, name: string): Promise<boolean> {
  const role = await roles.get(view, name);
  return role !== undefined && ownsApplication(role);
}

/** Deletes each such role after its application. @throws RequestError */
export async function deleteApplications(azure: Azure, signal: AbortSignal): Promise<void> {
  const { mount } = azure;
  for (const name of await rolePaths(mount.view, roles, '', ownsApplication)) {
    const role = await roles.get(mount.view, name);
    if (!role?.persistent) continue;
    await removeFromTenant(azure, { ...role.persistent, isPermanentlyDeleted: role.isPermanentlyDeleted }, signal);
    await mount.transact((view) => roles.delete(view, name));
  }
}

/** Whether a role has an application that only a former configuration can delete. */
export async function needsFormerConfig(azure: Azure): Promise<boolean> {
  const { view } = azure.mount;
  const config = await configs.get(view);
  const current = config && azure.serverOf(config);
  const isElsewhere = (role: Role): boolean =>
    ownsApplication(role) && (current === undefined || (role.persistent?.server ?? current) !== current);
  return (await rolePaths(view, roles, '', isElsewhere)).length > 0;
}
