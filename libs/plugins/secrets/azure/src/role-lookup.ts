import { isDeepStrictEqual } from 'node:util';
import { CloudFailure, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import { badRequest, invalidField } from '@coffer/sdk';
import { NOT_FOUND, isTraversal, pathOf } from './api.ts';
import type { Path } from './api.ts';
import type { Tenant } from './azure.ts';
import { grantOf } from './role.ts';
import type { AzureGroup, AzureRole, Role } from './role.ts';

const FORBIDDEN = 403;
const DEFINITIONS = ['providers', 'Microsoft.Authorization', 'roleDefinitions'];

function only(
  [found, other]: readonly (JsonObject | undefined)[],
  kind: string,
  field: string,
  value: string,
): JsonObject {
  if (!found?.id) throw badRequest(`no ${kind} found for ${field}: '${value}'`);
  if (other) throw badRequest(`multiple matches found for ${field}: '${value}'. Specify the ${kind} by its ID`);
  return found;
}

/** The list of a scope has the definitions of that scope and of those above it. */
async function definitionsNamed(
  { resourceManager, subscriptionId }: Tenant,
  name: string,
  scope: string,
): Promise<readonly JsonObject[]> {
  const listAt = (path: Path) => resourceManager.list([...path, ...DEFINITIONS], 'roleName', name);
  try {
    return await listAt(pathOf(scope));
  } catch (error) {
    // A role may be written before its scope exists, or before the mount has permissions there.
    const isUnavailable = error instanceof CloudFailure && [FORBIDDEN, NOT_FOUND].includes(error.cloudStatus);
    const found = isUnavailable && subscriptionId !== '' ? await listAt(['subscriptions', subscriptionId]) : [];
    if (found.length === 0) throw error;
    return found;
  }
}

async function lookUpDefinition(
  tenant: Tenant,
  { role_name: name, role_id: id, scope }: AzureRole,
): Promise<AzureRole> {
  // An empty scope would be the root of the tenant.
  if (scope === '' || pathOf(scope).some(isTraversal))
    throw invalidField('azure_roles', `expected a scope such as /subscriptions/ID, got ${JSON.stringify(scope)}`);
  if (id ? !/\/roleDefinitions\/[\w-]+$/i.test(id) : name === '')
    throw invalidField('azure_roles', 'expected a role_name, or a role_id that ends with /roleDefinitions/GUID');
  const found = id
    ? only([await tenant.resourceManager.call('GET', pathOf(id))], 'role', 'role_id', id)
    : only(await definitionsNamed(tenant, name, scope), 'role', 'role_name', name);
  return { role_name: textOf(objectOf(found.properties).roleName), role_id: textOf(found.id), scope };
}

async function lookUpGroup({ graph }: Tenant, { group_name: name, object_id: id }: AzureGroup): Promise<AzureGroup> {
  if (!id && !name) throw invalidField('azure_groups', 'expected a group_name or an object_id');
  const found = id
    ? only([await graph.call('GET', ['groups', id])], 'group', 'object_id', id)
    : only(await graph.list(['groups'], 'displayName', name), 'group', 'group_name', name);
  return { group_name: textOf(found.displayName), object_id: textOf(found.id) };
}

/** An ID takes precedence, so an edited name beside the former ID would keep the former access. @throws RequestError */
function checkName(nameField: string, idField: string, sent: string, found: string): void {
  if (sent === '' || sent.toLowerCase() === found.toLowerCase()) return;
  throw invalidField(nameField, `'${sent}' contradicts ${idField}, which is that of '${found}'. Send only one of them`);
}

/** A stored name goes out of date when it is changed in Azure, which is no contradiction. */
const isStored = <T>(entry: T, stored: readonly T[] | null | undefined): boolean =>
  stored?.some((other) => isDeepStrictEqual(other, entry)) ?? false;

/** The role with the IDs and names that Azure has for its application, roles and groups. @throws RequestError */
export async function lookUpRole(tenant: Tenant, role: Role, before: Role | undefined): Promise<Role> {
  const id = role.persistsApp ? (role.persistent?.application ?? '') : role.application;
  const application = id
    ? only([await tenant.graph.call('GET', ['applications', id])], 'application', 'application_object_id', id)
    : {};
  const azureRoles: AzureRole[] = [];
  for (const entry of role.azureRoles ?? []) {
    const found = await lookUpDefinition(tenant, entry);
    if (entry.role_id && !isStored(entry, before?.azureRoles))
      checkName('role_name', 'role_id', entry.role_name, found.role_name);
    if (azureRoles.some((other) => grantOf(other) === grantOf(found)))
      throw badRequest(`duplicate role_id and scope: '${found.role_id}', '${found.scope}'`);
    azureRoles.push(found);
  }
  const azureGroups: AzureGroup[] = [];
  for (const entry of role.azureGroups ?? []) {
    const found = await lookUpGroup(tenant, entry);
    if (entry.object_id && !isStored(entry, before?.azureGroups))
      checkName('group_name', 'object_id', entry.group_name, found.group_name);
    if (azureGroups.some((other) => other.object_id === found.object_id))
      throw badRequest(`duplicate object_id '${found.object_id}'`);
    azureGroups.push(found);
  }
  return {
    ...role,
    clientId: textOf(application.appId),
    azureRoles: role.azureRoles && azureRoles,
    azureGroups: role.azureGroups && azureGroups,
  };
}
