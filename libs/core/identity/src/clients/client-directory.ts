import type { Clients, MountGrant, NamedClient, NamespaceGrants, Principal } from '@coffer/core-api';
import { mayRequest } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { ReadOnlyMountView } from '@coffer/core-records';
import { visibleLine } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { NAME_LENGTH_MAX } from '../identity-service.ts';
import { clientsNamed } from './client-names.ts';
import { watchGrant } from './grant-changes.ts';

export type ClientsDeps = PartDeps<never, 'leases' | 'mounts' | 'namespaces' | 'policies' | 'router' | 'tokens'>;

const maySearch = (principal: Principal, namespace: NamespaceRef): boolean =>
  mayRequest({ principal }, { namespace, path: 'sys/access/of', operation: 'read', sudo: true }) ||
  mayRequest({ principal }, { namespace, path: 'sys/access/remove', operation: 'update', sudo: true });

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
    if (name === '') throw badRequest('name is required');
    if (name.length > 2 * NAME_LENGTH_MAX)
      throw badRequest(`name has more than ${String(2 * NAME_LENGTH_MAX)} characters`);
    const places = [{ namespace, path: name }];
    const below = await this.deps.namespaces().resolve(namespace.path, name);
    if (below.namespace.id !== namespace.id && maySearch(caller, below.namespace)) {
      await this.deps.namespaces().refuseClosed({ ...below, path: '' });
      places.push(below);
    }
    const found = new Map<string, NamedClient>();
    const unknown: string[] = [];
    for (const place of places) {
      const prefix = place.namespace.path.slice(namespace.path.length);
      const all = await this.grants(place.namespace);
      unknown.push(...all.unknown);
      for (const [exactName, client] of await clientsNamed(this.deps, place, all))
        found.set(prefix + exactName, { ...client, name: prefix + client.name });
    }
    const [client] = found.values();
    // The name is not repeated: it could be a role ID, and errors are audited in clear.
    if (!client) throw badRequest(['name: no user, role, alias or entity has this name', ...unknown].join('. '));
    if (found.size === 1) return client;
    const candidates = [...found].map(([exactName, each]) => (each.name === name ? exactName : each.name));
    throw badRequest(`name is ambiguous: use one of ${visibleLine(candidates.sort().join(', '))}`);
  }
}
