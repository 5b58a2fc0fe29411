import { hash } from 'node:crypto';
import type { CoreRequestContext, EntityState, KnownParts, NamedClient } from '@coffer/core-api';
import { requireAccess } from '@coffer/core-authorizer';
import { namespaceIdOf } from '@coffer/core-records';
import { assert } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';

type Deps = Pick<KnownParts, 'clients' | 'identity'>;

export interface Person extends NamedClient {
  /** See `Identity.linkedIds`. */
  readonly entityIds: readonly string[];
  /** Undefined before the first login, and after its deletion. */
  readonly entity: (EntityView & EntityState) | undefined;
  readonly fingerprint: string;
}

const ENTITY_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\.\w+)?$/;
const SHARED_ROLE =
  "name: this is a role, which many may share. Name a person, or the role's entity to end all of its logins";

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
  const view = await deps.identity.entity(entityId);
  const state = await deps.identity.stateOf(entityId);
  const entityIds = entityId === '' ? [] : await deps.identity.linkedIds(entityId);
  // Aliases outlast their users, so a removal can be repeated with the same fingerprint.
  const logins = view?.aliases.map(({ id }) => id) ?? grants.map(({ mount, grant }) => mount.accessor + grant.path);
  const fingerprint = hash('sha256', JSON.stringify([entityIds, logins.sort()])).slice(0, 16);
  return { ...client, entityIds, entity: view && state && { ...view, ...state }, fingerprint };
}
