/* The other paths that the administration of an entity's TOTP secret obeys. */
import { identityPathsOf } from '@coffer/core-records';
import type { OtherPath, PathLookup } from '@coffer/sdk';
import { configOf } from './methods.ts';
import type { MfaService } from './mfa-service.ts';
import { allMethods } from './records.ts';

/** Replacing an entity's second factor counts as updating the entity. */
export async function pathsOfEntity(
  { entity_id: entityId = '' }: { readonly entity_id?: string | undefined },
  { request }: PathLookup,
  service: MfaService,
): Promise<readonly OtherPath[]> {
  const entity = await service.findEntity(entityId, request.namespace.id);
  if (!entity) return [];
  return identityPathsOf('entity', entity).map((path) => ({
    path: `/identity/${path}`,
    operation: 'update',
    onlyParameters: [],
  }));
}

/** For a route that takes a method's ID: the same action by the method's name, and the paths of the entity. */
export function pathsOfAction(action: 'admin-generate' | 'admin-destroy') {
  return async (
    sent: { readonly method_id?: string | undefined; readonly entity_id?: string | undefined },
    lookup: PathLookup,
    service: MfaService,
  ): Promise<readonly OtherPath[]> => {
    const ofEntity = await pathsOfEntity(sent, lookup, service);
    const method = allMethods(await configOf(lookup)).find(({ id }) => id === sent.method_id);
    if (!method?.name) return ofEntity;
    return [...ofEntity, { path: `/sys/mfa/method/totp/${method.name}/${action}`, onlyParameters: ['entity_id'] }];
  };
}
