import type { NamespacePolicies } from '@coffer/core-api';
import { entitiesByAlias, writablePrefixes } from '@coffer/core-parts';
import type { NamespaceRef } from '@coffer/sdk';
import type { ReplicationDeps } from '../replication-deps.ts';
import { TOKEN_MOUNT } from './attribution.ts';
import type { PresentState } from './present-state.ts';
import type { StoredObject } from './stored-report.ts';

/** Access below these can be turned into a login credential, like access to an auth method. */
const ADMINISTRATION = ['sys/auth/', 'sys/policy/', 'sys/policies/acl/', 'identity/group/', `${TOKEN_MOUNT}roles/`];

/** Tells whether withdrawn access could create a login credential. One that is used up or deleted leaves no record. */
export class Escalation {
  readonly #deps: ReplicationDeps;
  readonly #state: PresentState;
  /** From the root namespace. */
  readonly #prefixes: readonly string[];
  readonly #byPolicy = new Map<string, boolean>();

  constructor(deps: ReplicationDeps, state: PresentState) {
    this.#deps = deps;
    this.#state = state;
    const methods = [...state.mounts.values()].filter((entry) => entry.table === 'auth' && !state.builtInType(entry));
    this.#prefixes = [
      ...methods.map(({ namespace, path }) => `${namespace.path}auth/${path}`),
      ...state.namespaces.flatMap(({ path }) => ADMINISTRATION.map((below) => path + below)),
    ];
  }

  async isPossible(object: StoredObject): Promise<boolean> {
    if (object.paths) return this.#overlaps(object.namespace, object.paths);
    for await (const { namespace, policies } of this.#policiesOf(object))
      for (const name of policies) if (await this.#escalates(namespace, name)) return true;
    return false;
  }

  async *#policiesOf({
    key,
    namespace: path,
    rights,
    login,
  }: StoredObject): AsyncGenerator<Omit<NamespacePolicies, 'groups'>> {
    const { namespaces, services } = this.#state;
    const mount = this.#state.mountOf(key);
    const home = mount?.namespace ?? namespaces.find((one) => one.path === path);
    if (!rights || !home) {
      for (const namespace of namespaces.filter((one) => one.path.startsWith(path)))
        yield { namespace, policies: (await services.policies.list(namespace)).filter((name) => name !== 'root') };
      return;
    }
    yield { namespace: home, policies: ['default', ...rights.policies] };
    const entities =
      login && mount && (await entitiesByAlias(this.#deps.barrier, home.id, mount.accessor, login.alias));
    for (const entityId of entities?.map(({ id }) => id) ?? [rights.entityId ?? '']) {
      const entity = await services.identity.resolve({ entityId, namespace: home, noIdentityPolicies: false });
      yield* [{ namespace: home, policies: entity.policies }, ...entity.descendantPolicies];
    }
  }

  async #escalates(namespace: NamespaceRef, name: string): Promise<boolean> {
    const key = `${namespace.id}/${name}`;
    const known = this.#byPolicy.get(key);
    if (known !== undefined) return known;
    const policy = await this.#state.services.policies.get(namespace, name);
    const found = name === 'root' || this.#overlaps(namespace.path, policy ? writablePrefixes(policy) : []);
    this.#byPolicy.set(key, found);
    return found;
  }

  #overlaps(home: string, paths: readonly string[]): boolean {
    return paths.some((path) =>
      this.#prefixes.some((one) => one.startsWith(home + path) || (home + path).startsWith(one)),
    );
  }
}
