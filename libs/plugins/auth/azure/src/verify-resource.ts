import { objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import { RequestError } from '@coffer/sdk';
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

/**
 * The parts of a place that the token's own claims confirm, spelled as in the claims. Policy templates may rely on no
 * others, and they distinguish case.
 */
export const confirmedByClaims = (place: Place, { resourceIds }: Principal): Place => confirmedBy(place, resourceIds);

/** The parts of a place that are also in one of these resource IDs, with the spelling of the first. */
function confirmedBy(place: Place, resourceIds: readonly string[]): Place {
  const ids = resourceIds
    .flatMap((text) => parseResourceId(text) ?? [])
    .filter(({ subscription }) => isSame(subscription, place.subscription_id));
  if (!ids[0]) return NOWHERE;
  const inGroup = ids.filter(({ group }) => isSame(group, place.resource_group_name));
  const compute = inGroup.filter(({ provider }) => isSame(provider, 'Microsoft.Compute'));
  const nameOf = (wanted: string, name: string): string =>
    compute.find((id) => isSame(id.type.split('/')[0] ?? '', wanted) && isSame(id.name, name))?.name ?? '';
  return {
    subscription_id: ids[0].subscription,
    resource_group_name: inGroup[0]?.group ?? '',
    vm_name: nameOf(MACHINES, place.vm_name),
    vmss_name: nameOf(SCALE_SETS, place.vmss_name),
    resource_id: resourceIds.find((id) => isSame(id, place.resource_id)) ?? '',
  };
}

/** The ID of a resource, as Azure spells it. @throws RequestError `outside-failed` */
function idOf(resource: JsonObject): string {
  const id = textOf(resource.id);
  if (!parseResourceId(id)) throw new RequestError('outside-failed', 'Azure returned a resource without a valid id');
  return id;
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
  const { subscription_id, resource_group_name, vm_name, vmss_name } = place;
  const claimed = confirmedByClaims(place, principal);
  const isCompute = vmss_name !== '' || vm_name !== '';
  const resource = isCompute ? await readCompute(manager, place, principal) : await readOther(manager, place);
  // As in Vault, only machines and scale sets satisfy a bound location.
  if (!allows(bounds.bound_locations, isCompute ? textOf(resource.location) : ''))
    throw rejected('location not authorized');
  if (await manager.hasIdentity(resource, principal.objectId))
    return confirmedBy(place, [...principal.resourceIds, idOf(resource)]);
  // A workload identity is assigned to no resource, so only its claims can place it in a scale set.
  if (principal.appId !== '' && isSame(claimed.vmss_name, vmss_name))
    for (const group of new Set([resource_group_name, ...(bounds.bound_resource_groups ?? [])])) {
      const identity = await manager.identityInGroup(subscription_id, group, principal.appId);
      if (!identity) continue;
      const home = { ...NOWHERE, subscription_id, resource_group_name: group };
      return isCompute ? claimed : confirmedBy(home, [...principal.resourceIds, idOf(identity)]);
    }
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

const computeId = (place: Place, type: string, name: string): string =>
  `/subscriptions/${place.subscription_id}/resourceGroups/${place.resource_group_name}/providers/Microsoft.Compute/${type}/${name}`;

async function readCompute(manager: ResourceManager, place: Place, principal: Principal): Promise<JsonObject> {
  const [field, type] = place.vmss_name ? (['vmss_name', SCALE_SETS] as const) : (['vm_name', MACHINES] as const);
  const name = place[field];
  const id = computeId(place, type, name);
  if (confirmedByClaims(place, principal)[field] === '') {
    const member = flexibleMemberName(place, principal);
    if (member === undefined)
      throw rejected(`${field} "${name}" matches neither the xms_az_rid nor the xms_mirid claim of the token`);
    // The name proves nothing: any VM can be given one like it.
    const machine = await manager.read(computeId(place, MACHINES, member), COMPUTE_VERSION);
    if (!isSame(textOf(objectOf(objectOf(machine?.properties).virtualMachineScaleSet).id), id))
      throw rejected(`virtual machine "${member}" is not a member of the scale set "${name}"`);
  }
  const resource = await manager.read(id, COMPUTE_VERSION);
  if (!resource) throw rejected(`${field} "${name}" was not found in Azure`);
  return resource;
}

/** The claims of a VM in a flexible scale set name the VM, as `SCALESET_SUFFIX`. */
const flexibleMemberName = (place: Place, principal: Principal): string | undefined =>
  principal.resourceIds
    .map((text) => confirmedByClaims({ ...place, vm_name: parseResourceId(text)?.name ?? '' }, principal).vm_name)
    .find((name) => place.vmss_name !== '' && isSame(/^(.+)_[^_]+$/.exec(name)?.[1] ?? '', place.vmss_name));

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
