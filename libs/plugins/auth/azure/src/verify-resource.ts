import { textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import { includes, isSame, parseResourceId } from './resource-id.ts';
import { COMPUTE_VERSION } from './resource-manager.ts';
import type { ResourceManager } from './resource-manager.ts';
import { rejected } from './role.ts';
import type { Bounds } from './role.ts';
import type { Principal } from './tenant.ts';

/** Where a client says that it runs. Empty: not given. */
export interface Place {
  readonly subscription_id: string;
  readonly resource_group_name: string;
  readonly vm_name: string;
  readonly vmss_name: string;
  readonly resource_id: string;
}

const NOWHERE: Place = { subscription_id: '', resource_group_name: '', vm_name: '', vmss_name: '', resource_id: '' };
const MACHINES = 'virtualMachines';
const SCALE_SETS = 'virtualMachineScaleSets';

/** Whether a role has bounds that only Azure Resource Manager can confirm. */
export const bindsResources = (bounds: Bounds): boolean =>
  [bounds.bound_subscription_ids, bounds.bound_resource_groups, bounds.bound_locations, bounds.bound_scale_sets].some(
    (list) => list?.length,
  );

/** The parts of a place that the token's own claims confirm. Policy templates may rely on no others. */
export function confirmedByClaims(place: Place, { resourceIds }: Principal): Place {
  const ids = resourceIds
    .flatMap((text) => parseResourceId(text) ?? [])
    .filter(({ subscription }) => isSame(subscription, place.subscription_id));
  if (ids.length === 0) return NOWHERE;
  const inGroup = ids.filter(({ group }) => isSame(group, place.resource_group_name));
  const compute = inGroup.filter(({ provider }) => isSame(provider, 'Microsoft.Compute'));
  const has = (wanted: string, name: string): boolean =>
    compute.some((id) => isSame(id.type.split('/')[0] ?? '', wanted) && isSame(id.name, name));
  return {
    subscription_id: place.subscription_id,
    resource_group_name: inGroup.length > 0 ? place.resource_group_name : '',
    vm_name: has(MACHINES, place.vm_name) ? place.vm_name : '',
    vmss_name: has(SCALE_SETS, place.vmss_name) ? place.vmss_name : '',
    resource_id: includes(resourceIds, place.resource_id) ? place.resource_id : '',
  };
}

/**
 * Checks that the principal runs where it says, and that the role allows that place.
 *
 * @returns the parts of the place that were confirmed
 * @throws RequestError
 */
export async function verifyResource(
  manager: ResourceManager,
  bounds: Bounds,
  place: Place,
  principal: Principal,
): Promise<Place> {
  checkNames(bounds, place);
  const { subscription_id, resource_group_name, vm_name, vmss_name, resource_id } = place;
  const claimed = confirmedByClaims(place, principal);
  const isCompute = vmss_name !== '' || vm_name !== '';
  const resource = isCompute ? await readCompute(manager, place, principal) : await readOther(manager, place);
  // As in Vault, only machines and scale sets satisfy a bound location.
  if (!allows(bounds.bound_locations, isCompute ? textOf(resource.location) : ''))
    throw rejected('location not authorized');
  if (await manager.hasIdentity(resource, principal.objectId))
    return { ...claimed, subscription_id, resource_group_name, vmss_name, ...(!isCompute && { resource_id }) };
  // A workload identity is assigned to no resource. The name of a flexible scale set's VM alone proves no membership.
  if (principal.appId !== '' && claimed.vmss_name === vmss_name)
    for (const group of new Set([resource_group_name, ...(bounds.bound_resource_groups ?? [])]))
      if (await manager.groupHasIdentity(subscription_id, group, principal.appId))
        return isCompute ? claimed : { ...NOWHERE, subscription_id, resource_group_name: group };
  throw rejected('the token belongs neither to an identity of the resource nor to one in its resource group');
}

const allows = (bound: readonly string[] | undefined, value: string): boolean =>
  !bound?.length || (value !== '' && includes(bound, value));

function checkNames(bounds: Bounds, place: Place): void {
  if (place.subscription_id === '' || place.resource_group_name === '')
    throw rejected('subscription_id and resource_group_name are required');
  if (!allows(bounds.bound_subscription_ids, place.subscription_id)) throw rejected('subscription not authorized');
  if (!allows(bounds.bound_resource_groups, place.resource_group_name)) throw rejected('resource group not authorized');
  if (!allows(bounds.bound_scale_sets, place.vmss_name))
    throw rejected(place.vmss_name ? 'scale set not authorized' : 'vmss_name is required: the role binds scale sets');
}

async function readCompute(manager: ResourceManager, place: Place, principal: Principal): Promise<JsonObject> {
  const [field, type] = place.vmss_name ? (['vmss_name', SCALE_SETS] as const) : (['vm_name', MACHINES] as const);
  const name = place[field];
  if (confirmedByClaims(place, principal)[field] === '' && !isFlexibleMember(place, principal))
    throw rejected(`${field} "${name}" matches neither the xms_az_rid nor the xms_mirid claim of the token`);
  const id = `/subscriptions/${place.subscription_id}/resourceGroups/${place.resource_group_name}/providers/Microsoft.Compute/${type}/${name}`;
  const resource = await manager.read(id, COMPUTE_VERSION);
  if (!resource) throw rejected(`${field} "${name}" was not found in Azure`);
  return resource;
}

/** The claims of a VM in a flexible scale set name the VM, as `SCALESET_SUFFIX`. */
const isFlexibleMember = (place: Place, principal: Principal): boolean =>
  place.vmss_name !== '' &&
  principal.resourceIds.some((text) => {
    const name = parseResourceId(text)?.name ?? '';
    const isOwn = confirmedByClaims({ ...place, vm_name: name }, principal).vm_name !== '';
    return isOwn && isSame(/^(.+)_[^_]+$/.exec(name)?.[1] ?? '', place.vmss_name);
  });

async function readOther(manager: ResourceManager, place: Place): Promise<JsonObject> {
  const id = parseResourceId(place.resource_id);
  if (!id) throw rejected('one of vm_name, vmss_name and resource_id is required');
  if (!isSame(id.subscription, place.subscription_id) || !isSame(id.group, place.resource_group_name))
    throw rejected('resource_id does not match subscription_id and resource_group_name');
  const version = await manager.versionOf(id);
  const resource = version === undefined ? undefined : await manager.read(place.resource_id, version);
  if (!resource) throw rejected('resource_id was not found in Azure');
  if (!resource.identity) throw rejected('resource_id names a resource without a managed identity');
  return resource;
}
