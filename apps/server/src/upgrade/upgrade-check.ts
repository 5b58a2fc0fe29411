import { parseStoredPolicy } from '@coffer/core-policies';
import type { ParsedPolicy } from '@coffer/core-policies';
import { messageOf, systemClock, withEndSlash } from '@coffer/kernel';
import type { JsonObject, ManagedKeyType } from '@coffer/sdk';
import type { DependentObject } from './dependent-object.ts';
import { dependentPolicies } from './dependent-policies.ts';
import type { ReachableMounts } from './dependent-policies.ts';
import { MOUNT_TYPES, ROLE_CHECKS, checkPkiIssuer } from './dependent-roles.ts';
import { PolicyIndex } from './policy-index.ts';
import type { NamespaceContents } from './policy-index.ts';
import { affectedPolicies } from './security-fixes.ts';
import type { AffectedPolicy } from './security-fixes.ts';

const KEY_TYPES: readonly ManagedKeyType[] = ['pkcs11', 'awskms', 'azurekeyvault', 'gcpckms'];

type Mount = readonly [path: string, type: string, isVersioned: boolean];

/** Sends a request to the cluster. The path may begin with a namespace. */
export type ReadCluster = (
  method: 'GET' | 'LIST',
  path: string,
) => Promise<{
  readonly status: number;
  readonly data?: JsonObject | undefined;
  readonly errors?: readonly string[] | undefined;
}>;

/** The result of `operator upgrade check`. */
export interface UpgradeReport {
  /** `enabled` is null if the server does not say. */
  readonly compatibility: { readonly enabled: boolean | null; readonly reason: string };
  readonly complete: boolean;
  readonly objects: readonly (DependentObject & { readonly namespace: string })[];
  /** These do not depend on the setting. */
  readonly security_fixes: readonly AffectedPolicy[];
  /** What could not be read: it may hold more such objects. */
  readonly unknown: readonly { readonly path: string; readonly error: string }[];
}

/** Finds the objects that depend on the `compatibility` setting, or that security fixes affect. Works with 0.3 too. */
export class UpgradeCheck {
  readonly #send: ReadCluster;
  readonly #top: string;
  readonly #objects: UpgradeReport['objects'][number][] = [];
  readonly #namespaces: NamespaceContents[] = [];
  readonly #unknown: UpgradeReport['unknown'][number][] = [];

  /** @param namespace the one that `send` addresses; '' for the root */
  constructor(send: ReadCluster, namespace: string) {
    this.#send = send;
    this.#top = ['', '/', 'root', 'root/'].includes(namespace) ? '' : withEndSlash(namespace);
  }

  /** Call it once. A failed request is reported in `unknown`. */
  async run(): Promise<UpgradeReport> {
    const state = await this.#read('GET', 'sys/compatibility', true);
    await this.#checkNamespace('');
    const absent = this.#unknown.length > 0 ? 'it could not be read' : 'this server is older than the setting';
    return {
      compatibility: state
        ? { enabled: state.enabled === true, reason: String(state.reason) }
        : { enabled: null, reason: absent },
      complete: this.#unknown.length === 0,
      objects: this.#objects,
      security_fixes: affectedPolicies(new PolicyIndex(this.#namespaces, systemClock.nowMs())),
      unknown: this.#unknown,
    };
  }

  /** @returns the mounts of the namespace and of all below it */
  async #checkNamespace(namespace: string): Promise<readonly ReachableMounts[]> {
    const engines = await this.#mounts(`${namespace}sys/mounts`);
    const methods = await this.#mounts(`${namespace}sys/auth`);
    const mounts: ReachableMounts[] = [
      {
        namespace: '',
        auth: methods.map(([path]) => path),
        pki: engines.filter(([, type]) => type === MOUNT_TYPES.pki).map(([path]) => path),
      },
    ];
    for (const child of await this.#list(`${namespace}sys/namespaces`))
      for (const below of await this.#checkNamespace(namespace + child))
        mounts.push({ ...below, namespace: child + below.namespace });
    const add = (object: DependentObject): void =>
      void this.#objects.push({ namespace: this.#top + namespace, ...object });
    const policies = await this.#policies(namespace);
    this.#namespaces.push({ ...(await this.#contents(namespace, engines)), policies });
    dependentPolicies(policies, mounts, this.#top + namespace === '').forEach(add);
    for (const [path, type] of engines) {
      const check = ROLE_CHECKS.get(type);
      if (!check) continue;
      for (const name of await this.#list(`${namespace}${path}roles`)) {
        const role = await this.#read('GET', `${namespace}${path}roles/${name}`);
        const found = role && check(`${path}roles/${name}`, role);
        if (found) add(found);
      }
      if (type === MOUNT_TYPES.pki) (await this.#issuers(namespace, path)).forEach(add);
    }
    return mounts;
  }

  async #contents(namespace: string, engines: readonly Mount[]): Promise<Omit<NamespaceContents, 'policies'>> {
    const path = this.#top + namespace;
    const pathsOf = (types: readonly string[], versioned = false): readonly string[] =>
      engines.flatMap(([mount, type, isVersioned]) =>
        types.includes(type) && isVersioned === versioned ? path + mount : [],
      );
    const stores = [MOUNT_TYPES.kv, 'generic'];
    const managedKeys: string[] = [];
    for (const type of KEY_TYPES)
      for (const name of await this.#listOrAssume(`${namespace}sys/managed-keys/${type}/`))
        managedKeys.push(`${type}/${name}`);
    return {
      path,
      mounts: { kv1: pathsOf(stores), kv2: pathsOf(stores, true), pki: pathsOf([MOUNT_TYPES.pki]) },
      hasGroups: namespace !== '' && (await this.#listOrAssume(`${namespace}identity/group/id/`)).length > 0,
      managedKeys,
    };
  }

  /** For lists that only rule findings out. One that cannot be read counts as having an entry. */
  async #listOrAssume(path: string): Promise<readonly string[]> {
    const failures: UpgradeReport['unknown'][number][] = [];
    const data = await this.#read('LIST', path, true, failures);
    return failures.length > 0 ? ['NAME'] : ((data?.keys ?? []) as readonly string[]);
  }

  async #issuers(namespace: string, mount: string): Promise<readonly DependentObject[]> {
    const objects: DependentObject[] = [];
    for (const id of await this.#list(`${namespace}${mount}issuers`)) {
      const name = `${mount}issuer/${id}`;
      const issuer = await this.#read('GET', namespace + name);
      try {
        const found = issuer && checkPkiIssuer(name, issuer);
        if (found) objects.push(found);
      } catch (error) {
        this.#unknown.push({ path: this.#top + namespace + name, error: messageOf(error) });
      }
    }
    return objects;
  }

  async #policies(namespace: string): Promise<readonly ParsedPolicy[]> {
    const policies: ParsedPolicy[] = [];
    for (const name of await this.#list(`${namespace}sys/policies/acl`)) {
      const stored = name === 'root' ? undefined : await this.#read('GET', `${namespace}sys/policies/acl/${name}`);
      if (stored) policies.push(parseStoredPolicy(name, String(stored.policy)));
    }
    return policies;
  }

  async #mounts(path: string): Promise<readonly Mount[]> {
    const table = (await this.#read('GET', path)) ?? {};
    return Object.entries(table).map(([prefix, mount]) => {
      const { type, options } = mount as { type: string; options?: JsonObject | null };
      return [prefix, type, String(options?.version) === '2'];
    });
  }

  async #list(path: string): Promise<readonly string[]> {
    return ((await this.#read('LIST', `${path}/`))?.keys ?? []) as readonly string[];
  }

  async #read(
    method: 'GET' | 'LIST',
    path: string,
    isOptional = false,
    failures = this.#unknown,
  ): Promise<JsonObject | undefined> {
    let error: string;
    try {
      const { status, data, errors } = await this.#send(method, path);
      if (status === 200 && data) return data;
      // An empty list is a 404 without errors.
      if (status === 404 && (isOptional || (method === 'LIST' && errors?.length === 0))) return undefined;
      error = `status ${String(status)}: ${errors?.join('; ') || 'the response has no data'}`;
    } catch (cause) {
      error = messageOf(cause);
    }
    failures.push({ path: this.#top + path, error: error.replace(/\s+/g, ' ').trim() });
    return undefined;
  }
}
