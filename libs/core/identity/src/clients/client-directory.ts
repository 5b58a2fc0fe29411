import type { Clients, Located, MountGrant, NamedClient, NamespaceGrants, Principal } from '@coffer/core-api';
import { forbids, mayRequest, permits } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { ReadOnlyMountView } from '@coffer/core-records';
import { qualifiedName, visibleLine } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { NAME_LENGTH_MAX } from '../identity-service.ts';
import type { StoredEntity } from '../records.ts';
import { clientsNamed, entitiesNamed } from './client-names.ts';
import { watchGrant } from './grant-changes.ts';

export type ClientsDeps = PartDeps<never, 'leases' | 'mounts' | 'namespaces' | 'policies' | 'router' | 'tokens'>;

const maySearch = (principal: Principal, namespace: NamespaceRef): boolean =>
  mayRequest({ principal }, { namespace, path: 'sys/access/of', operation: 'read', sudo: true }) ||
  mayRequest({ principal }, { namespace, path: 'sys/access/remove', operation: 'update', sudo: true });

const mayRead = (principal: Principal, namespace: NamespaceRef, { id, name }: StoredEntity): boolean =>
  permits({ principal }, { namespace, path: `identity/entity/id/${id}`, operation: 'read' }) &&
  !forbids({ principal }, { namespace, path: `identity/entity/name/${name}`, operation: 'read' });

export class ClientDirectory implements Clients {
  readonly deps: ClientsDeps;

  constructor(deps: ClientsDeps) {
    this.deps = deps;
  }

  async grants(namespace: NamespaceRef): Promise<NamespaceGrants> {
    const { barrier, mounts, log } = this.deps;
    await mounts().awaken(namespace);
    mounts().requireComplete(namespace);
    const grants: MountGrant[] = [];
    const unknown: string[] = [];
    for (const mount of mounts().list('auth', namespace)) {
      const live = mounts().live(mount.uuid);
      if (mounts().traitsOf(mount).isBuiltIn) continue;
      const path = `${namespace.path}auth/${mount.path}`;
      const skip = (why: string): void => void unknown.push(`The users and roles of ${path} are unknown: ${why}.`);
      if (!live || live.behind || live.unavailable !== undefined) skip('the mount is not available');
      else if (!live.type.loginGrants) skip('its plugin does not list them');
      else
        try {
          const view = new ReadOnlyMountView(barrier, live.storagePrefix);
          for await (const grant of live.type.loginGrants(live.engine, view)) grants.push({ mount, grant });
        } catch (error) {
          log.warn('failed to list the users and roles of an auth method', { path, error });
          skip("reading them failed, and the server's log says why");
        }
    }
    return { grants, unknown };
  }

  watch(...request: Parameters<Clients['watch']>): ReturnType<Clients['watch']> {
    return watchGrant(this.deps, ...request);
  }

  async find(caller: Principal, namespace: NamespaceRef, name: string): Promise<NamedClient> {
    const { found, unknown } = await this.#search(caller, namespace, name);
    const [client] = found.values();
    // The name is not repeated: it could be a role ID, and errors are audited in clear.
    if (!client) throw badRequest(['name: no user, role, alias or entity has this name', ...unknown].join('. '));
    if (found.size === 1) return client;
    const candidates = [...found].map(([exactName, each]) => (each.name === name ? exactName : each.name));
    throw badRequest(`name is ambiguous: use one of ${visibleLine(candidates.sort().join(', '))}`);
  }

  async has(caller: Principal, namespace: NamespaceRef, name: string): Promise<boolean> {
    const { found } = await this.#search(caller, namespace, name);
    return found.size > 0;
  }

  async readableEntityIds(caller: Principal, namespace: NamespaceRef, name: string): Promise<readonly string[]> {
    const ids = new Set<string>();
    for (const place of await this.#placesOf(caller, namespace, name)) {
      await this.deps.mounts().awaken(place.namespace);
      for (const entity of await entitiesNamed(this.deps, place))
        if (mayRead(caller, place.namespace, entity)) ids.add(entity.id);
    }
    return [...ids];
  }

  /** Returns each reading of a name: as it is and without its printed form, with and without a namespace before it. */
  async #placesOf(caller: Principal, namespace: NamespaceRef, name: string): Promise<readonly Located[]> {
    if (name === '') throw badRequest('name is required');
    if (name.length > 2 * NAME_LENGTH_MAX)
      throw badRequest(`name has more than ${String(2 * NAME_LENGTH_MAX)} characters`);
    const places: Located[] = [];
    for (const path of new Set([name, qualifiedName(name, namespace.path)])) {
      places.push({ namespace, path });
      const below = await this.deps.namespaces().resolve(namespace.path, path);
      if (below.namespace.id === namespace.id || !maySearch(caller, below.namespace)) continue;
      await this.deps.namespaces().refuseClosed({ ...below, path: '' });
      places.push(below);
    }
    return places;
  }

  /** Returns the clients by their exact names, and why there may be more. */
  async #search(caller: Principal, namespace: NamespaceRef, name: string) {
    const found = new Map<string, NamedClient>();
    const grantsById = new Map<string, NamespaceGrants>();
    for (const place of await this.#placesOf(caller, namespace, name)) {
      const prefix = place.namespace.path.slice(namespace.path.length);
      const all = grantsById.get(place.namespace.id) ?? (await this.grants(place.namespace));
      grantsById.set(place.namespace.id, all);
      for (const [exactName, client] of await clientsNamed(this.deps, place, all))
        found.set(prefix + exactName, { ...client, name: prefix + client.name });
    }
    return { found, unknown: [...grantsById.values()].flatMap(({ unknown }) => unknown) };
  }
}
