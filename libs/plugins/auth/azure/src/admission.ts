import { boundsDigest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { AzureMount } from './azure-mount.ts';
import { DEFAULT_CONFIG, cloudOf } from './config.ts';
import type { Config } from './config.ts';
import { includes } from './resource-id.ts';
import { NOBODY, admitsNobody, isSpecific, rejected } from './role.ts';
import type { Bounds } from './role.ts';
import type { Principal } from './tenant.ts';
import { bindsResources, confirmedByClaims, verifyResource } from './verify-resource.ts';
import type { Place } from './verify-resource.ts';

/** The client of a login, as the token keeps it for renewals. */
export interface Caller {
  readonly principal: Principal;
  /** As the client sent it. */
  readonly place: Place;
  readonly tenant: string;
  readonly audience: string;
  /** The digest of the bounds that the place was last checked against. */
  readonly resourceBounds: string;
}

/** The issuer and the audience of the access tokens that a complete configuration accepts. */
export const trustOf = ({ environment, tenantId, resource }: Config): Pick<Caller, 'tenant' | 'audience'> => ({
  tenant: `${cloudOf(environment).authority}/${tenantId}`.toLowerCase(),
  audience: resource,
});

export const resourceBoundsOf = (bounds: Bounds): string =>
  boundsDigest(
    [bounds.bound_subscription_ids, bounds.bound_resource_groups, bounds.bound_locations, bounds.bound_scale_sets].map(
      (list) => list ?? [],
    ),
  );

/** @throws RequestError */
export function checkPrincipal(bounds: Bounds, { objectId, groupIds }: Principal): void {
  const { bound_service_principal_ids: principals = [], bound_group_ids: groups = [] } = bounds;
  if (admitsNobody(bounds)) throw rejected(NOBODY);
  if (isSpecific(principals) && !includes(principals, objectId))
    throw rejected(`service principal not authorized: ${objectId}`);
  if (isSpecific(groups) && !groupIds.some((id) => includes(groups, id)))
    throw rejected(`groups not authorized: [${groupIds.join(' ')}]`);
}

/** Asks Azure only if the role binds resources. @returns the confirmed parts of the place @throws RequestError */
export async function checkPlace(
  azure: AzureMount,
  stored: Config | undefined,
  bounds: Bounds,
  { place, principal }: Pick<Caller, 'place' | 'principal'>,
  request: Request,
): Promise<Place> {
  if (!bindsResources(bounds)) return confirmedByClaims(place, principal);
  return azure.lookups.run(request, 'failed to read the resource from Azure', async (signal) =>
    verifyResource(await azure.resourceManager(stored ?? DEFAULT_CONFIG, signal), bounds, place, principal),
  );
}
