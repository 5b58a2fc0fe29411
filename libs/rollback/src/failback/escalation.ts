import type { NamespacePolicies } from '@coffer/core-api';
import { entitiesByAlias, entityKey, entityOfToken, groupKey, policyKeys, writablePrefixes } from '@coffer/core-parts';
import type { NamespaceRef } from '@coffer/sdk';
import type { PresentState } from '../comparison/present-state.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { TOKEN_MOUNT } from './attribution.ts';
import type { StoredObject } from './stored-report.ts';
import { userDeletion } from './user-deletion.ts';

/** Access below these can be turned into a login credential, like access to an auth method. */
const ADMINISTRATION = [
  'sys/auth/',
  'sys/policy/',
  'sys/policies/acl/',
  'identity/entity/',
  'identity/entity-alias',
  'identity/group',
  ...['roles/', 'create/', 'create-orphan/'].map((path) => TOKEN_MOUNT + path),
];

type Policies = readonly Omit<NamespacePolicies, 'groups'>[];

/** Tells whether withdrawn access could create a login credential. One that is used up or deleted leaves no record. */
export class Escalation {
  readonly #deps: RollbackDeps;
  readonly #state: PresentState;
  /** From the root namespace. */
  readonly #prefixes: readonly string[];
  readonly #byNamespace = new Map<string, Promise<Policies>>();
  readonly #byPolicy = new Map<string, boolean>();

  constructor(deps: RollbackDeps, state: PresentState) {
    this.#deps = deps;
    this.#state = state;
    const methods = [...state.mounts.values()].filter((entry) => entry.table === 'auth' && !state.builtInType(entry));
    this.#prefixes = [
      ...methods.map(({ namespace, path }) => `${namespace.path}auth/${path}`),
      ...state.namespaces.flatMap(({ path }) => ADMINISTRATION.map((below) => path + below)),
    ];
  }

  async isPossible(object: StoredObject): Promise<boolean> {
    const { paths, namespace: home, sharedTerm } = object;
    if (paths) return this.#overlaps(home, paths);
    for (const { namespace, policies } of (await this.#heldPolicies(object)) ?? (await this.#allPolicies(home)))
      for (const name of policies) if (await this.#escalates(namespace, name, sharedTerm)) return true;
    return false;
  }

  #allPolicies(home: string): Promise<Policies> {
    const { namespaces, services } = this.#state;
    const listed = async (namespace: NamespaceRef): Promise<Policies[number]> => ({
      namespace,
      policies: (await services.policies.list(namespace)).filter((name) => name !== 'root'),
    });
    const all =
      this.#byNamespace.get(home) ??
      Array.fromAsync(
        namespaces.filter(({ path }) => path.startsWith(home)),
        listed,
      );
    this.#byNamespace.set(home, all);
    return all;
  }

  /** Undefined if they are not known, as after a change of its entity or groups. */
  async #heldPolicies(object: StoredObject): Promise<Policies | undefined> {
    const { key, namespace, rights, login, promotedMs, sharedTerm } = object;
    const [{ barrier }, { identity }] = [this.#deps, this.#state.services];
    const mount = this.#state.mountOf(key);
    const home = mount?.namespace ?? this.#state.namespaces.find(({ path }) => path === namespace);
    if (!rights || !home) return undefined;
    const held: Policies[number][] = [{ namespace: home, policies: ['default', ...rights.policies] }];
    const ofLogin = login && mount ? await entitiesByAlias(barrier, home.id, mount.accessor, login.alias) : [];
    // Deleting a user deletes its alias, which gives the entity a second version.
    const formerEntityId = (await userDeletion(this.#deps, this.#state, object))?.entityId;
    const ofDeletion = formerEntityId ? [await entityOfToken(barrier, formerEntityId)] : [];
    const entities = rights.entityId ? [await entityOfToken(barrier, rights.entityId)] : [...ofLogin, ...ofDeletion];
    for (const entity of entities) {
      if (!entity || entity.updatedMs > Math.max(promotedMs, entity.createdMs)) return undefined;
      const groups = (await identity.entity(entity.id))?.groups ?? [];
      // An entity in its first version has had no other policies.
      const firstVersion = entity.id === formerEntityId ? 2 : 1;
      const keys = [
        ...groups.map(({ id }) => groupKey(id)),
        ...(entity.version > firstVersion ? [entityKey(entity.id)] : []),
      ];
      if (await this.#isChanged(keys, sharedTerm)) return undefined;
      const now = await identity.resolve({ entityId: entity.id, namespace: home, noIdentityPolicies: false });
      held.push({ namespace: home, policies: now.policies }, ...now.descendantPolicies);
    }
    return held;
  }

  /** A policy that the new primary has written or deleted may have granted anything. */
  async #escalates(namespace: NamespaceRef, name: string, sharedTerm: number): Promise<boolean> {
    const key = JSON.stringify([namespace.id, name, sharedTerm]);
    const known = this.#byPolicy.get(key);
    if (known !== undefined) return known;
    const policy = await this.#state.services.policies.get(namespace, name);
    const found =
      name === 'root' ||
      (await this.#isChanged(policyKeys(namespace.id, name), sharedTerm)) ||
      this.#overlaps(namespace.path, policy ? writablePrefixes(policy) : []);
    this.#byPolicy.set(key, found);
    return found;
  }

  async #isChanged(keys: readonly string[], sharedTerm: number): Promise<boolean> {
    const terms = await Promise.all(keys.map((key) => storedTerm(this.#deps.raft, key)));
    return terms.some((term = 0) => term > sharedTerm);
  }

  #overlaps(home: string, paths: readonly string[]): boolean {
    return paths.some((path) =>
      this.#prefixes.some((one) => one.startsWith(home + path) || (home + path).startsWith(one)),
    );
  }
}
