import { hash } from 'node:crypto';
import type { CoreRequestContext, EntityState, KnownParts, NamedClient } from '@coffer/core-api';
import { requireAccess } from '@coffer/core-authorizer';
import { namespaceIdOf } from '@coffer/core-records';
import { assert } from '@coffer/kernel';
import { RequestError, badRequest, foldName } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import { ENTITY_ID } from '../stored-subject.ts';

type Deps = Pick<KnownParts, 'clients' | 'identity'>;

export type PersonEntity = EntityView & EntityState;

/** `grants` and `displayNames` include those of the entity's duplicates. */
export interface Person extends NamedClient {
  /** See `Identity.linkedIds`. */
  readonly entityIds: readonly string[];
  /** The named entity, then its duplicates. Empty before the first login, and after the entity's deletion. */
  readonly entities: readonly PersonEntity[];
  readonly fingerprint: string;
}

const SHARED_ROLE =
  "name: this is a role, which many may share. Name a person, or the role's entity to end all of its logins";

const loginOf = (accessor: string, name: string): string => `${accessor}/${foldName(name)}`;

const fingerprintOf = (entityIds: readonly string[], logins: readonly string[]): string =>
  hash('sha256', JSON.stringify([entityIds, logins.toSorted()])).slice(0, 16);

/** A deleted entity has no name, but its ID still finds the tokens and leases that it left. */
async function clientOf({ clients }: Deps, context: CoreRequestContext, name: string): Promise<NamedClient> {
  const { namespace } = context.request;
  assert(context.principal !== undefined, 'a path that needs sudo has a caller');
  try {
    return await clients.find(context.principal, namespace, name);
  } catch (error) {
    const isUnknown = error instanceof RequestError && error.code === 'bad-request';
    if (!isUnknown || !ENTITY_ID.test(name) || namespaceIdOf(name) !== namespace.id) throw error;
    const unknown = ['the entity is deleted, so its users are unknown and may log in again: remove them by name'];
    return { name, namespace, entityId: name, grants: [], displayNames: [], unknown };
  }
}

/** @throws RequestError `bad-request` for a role, and as `Clients.find`; `permission-denied` */
export async function findPerson(deps: Deps, context: CoreRequestContext, name: string): Promise<Person> {
  const client = await clientOf(deps, context, name);
  const { namespace, entityId = '', grants } = client;
  const { request, verifiedMfa } = context;
  if (namespace.id !== request.namespace.id) requireAccess(context, { ...request, namespace, verifiedMfa, sudo: true });
  const isByEntity = (request.namespace.path + client.name).startsWith(`${namespace.path}entity/`);
  const [named] = grants;
  const isRole = named?.grant.type === 'role' && client.name.endsWith(`/${named.grant.name}`);
  if (isRole && !isByEntity) throw badRequest(SHARED_ROLE);
  const duplicateIds = await deps.identity.duplicateIds(entityId);
  const all = [client];
  for (const id of duplicateIds)
    all.push(await clientOf(deps, context, namespace.path.slice(request.namespace.path.length) + id));
  const entityIds: string[] = [];
  const entities: PersonEntity[] = [];
  for (const id of entityId === '' ? [] : [entityId, ...duplicateIds]) {
    entityIds.push(...(await deps.identity.linkedIds(id)));
    const view = await deps.identity.entity(id);
    const state = await deps.identity.stateOf(id);
    if (view && state) entities.push({ ...view, ...state });
  }
  // Aliases outlast their users, so a removal can be repeated with the same fingerprint.
  const aliasIds = entities.flatMap(({ aliases }) => aliases.map(({ id }) => id));
  const logins = grants.map(({ mount, grant }) => loginOf(mount.accessor, grant.alias?.name ?? grant.path));
  return {
    ...client,
    grants: all.flatMap((each) => each.grants),
    displayNames: all.flatMap((each) => each.displayNames),
    entityIds,
    entities,
    fingerprint: fingerprintOf(entityIds, entities.length > 0 ? aliasIds : logins),
  };
}

/**
 * Whether a preview was of this person. If they had no entity then, the removal itself or their first login may have
 * created one since. Any other entity that has got the previewed login may be somebody else's.
 */
export function hasFingerprint({ fingerprint, entities, entityIds }: Person, previewed: string): boolean {
  if (previewed === fingerprint) return true;
  const [entity] = entities;
  if (!entity?.isCreatedForAlias || entityIds.length > 1) return false;
  const logins = entity.aliases.map(({ mountAccessor, name }) => loginOf(mountAccessor, name));
  return previewed === fingerprintOf([], logins);
}
