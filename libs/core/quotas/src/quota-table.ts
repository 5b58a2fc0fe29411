import { tenantOf } from '@coffer/core-records';
import type { QuotaNamespace } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import type { QuotaPlace } from './quota-place.ts';

/** What is asked for a quota: a request, or a lease. */
export interface AskedPlace {
  readonly namespacePath: string;
  /** Undefined where nothing is mounted. */
  readonly mountAccessor?: string | undefined;
  /** Below the mount. */
  readonly relativePath?: string | undefined;
  /** Of a login. */
  readonly role?: string | undefined;
}

/** The quotas of one mount. */
interface MountQuotas<T> {
  readonly byRole: Map<string, T>;
  readonly byPath: Map<string, T>;
  /** Paths that end with `*`, without it; the longest first. */
  readonly byPrefix: { readonly prefix: string; readonly quota: T }[];
  whole?: T;
}

/** Finds the quota of a request: the most specific one alone counts. */
export class QuotaTable<T extends { readonly limit: QuotaPlace }> {
  readonly #byName = new Map<string, T>();
  readonly #byMount = new Map<string, MountQuotas<T>>();
  readonly #byNamespace = new Map<string, T>();

  constructor(quotas: readonly T[]) {
    for (const quota of quotas) {
      const { name, mountAccessor, namespacePath } = quota.limit;
      this.#byName.set(name, quota);
      if (mountAccessor === '') this.#byNamespace.set(namespacePath, quota);
      else this.#addToMount(quota);
    }
    for (const { byPrefix } of this.#byMount.values())
      byPrefix.sort((one, other) => other.prefix.length - one.prefix.length);
  }

  get isEmpty(): boolean {
    return this.#byName.size === 0;
  }

  get(name: string): T | undefined {
    return this.#byName.get(name);
  }

  all(): readonly T[] {
    return [...this.#byName.values()];
  }

  #addToMount(quota: T): void {
    const { mountAccessor, role, pathSuffix } = quota.limit;
    const of: MountQuotas<T> = this.#byMount.get(mountAccessor) ?? {
      byRole: new Map(),
      byPath: new Map(),
      byPrefix: [],
    };
    this.#byMount.set(mountAccessor, of);
    if (role !== '') of.byRole.set(role, quota);
    else if (pathSuffix.endsWith('*')) of.byPrefix.push({ prefix: pathSuffix.slice(0, -1), quota });
    else if (pathSuffix !== '') of.byPath.set(pathSuffix, quota);
    else of.whole = quota;
  }

  /** Whether there are quotas for a mount, or for something within it. */
  hasMount(mountAccessor: string): boolean {
    return this.#byMount.has(mountAccessor);
  }

  /** Whether a mount has quotas for roles: only then the role of a login is worth a look-up. */
  looksAtRoles(mountAccessor: string): boolean {
    return (this.#byMount.get(mountAccessor)?.byRole.size ?? 0) > 0;
  }

  /**
   * That of the role, of the path, of the mount, of the namespace, of the next namespace above that has one for those
   * below.
   */
  find({ namespacePath, mountAccessor, relativePath = '', role }: AskedPlace): T | undefined {
    const ofMount = mountAccessor === undefined ? undefined : this.#ofMount(mountAccessor, relativePath, role);
    return ofMount ?? this.#ofNamespace(namespacePath);
  }

  /** As `find`, but a tenant cannot leave its quota by creating a namespace: that counts toward its creator's. */
  findWithCreators(
    asked: AskedPlace,
    readLineage: () => Promise<readonly QuotaNamespace[]>,
  ): MaybePromise<T | undefined> {
    const { namespacePath } = asked;
    const found = this.find(asked);
    const inherited = found?.limit.namespacePath ?? '';
    if (inherited === namespacePath || tenantOf({ path: namespacePath }) === namespacePath) return found;
    return readLineage().then((lineage) => {
      const creatorOf = (path: string): string => lineage.find((each) => each.path === path)?.creatorPath ?? '';
      for (let path = creatorOf(namespacePath); path.length > inherited.length; path = creatorOf(path)) {
        const own = this.#byNamespace.get(path);
        if (own?.limit.coversTenantChildren) return own;
      }
      return found;
    });
  }

  #ofMount(accessor: string, relativePath: string, role: string | undefined): T | undefined {
    const quotas = this.#byMount.get(accessor);
    if (!quotas) return undefined;
    const path = relativePath.endsWith('/') ? relativePath.slice(0, -1) : relativePath;
    return (
      (role === undefined ? undefined : quotas.byRole.get(role)) ??
      quotas.byPath.get(path) ??
      quotas.byPrefix.find(({ prefix }) => path.startsWith(prefix))?.quota ??
      quotas.whole
    );
  }

  #ofNamespace(path: string): T | undefined {
    const own = this.#byNamespace.get(path);
    if (own) return own;
    for (let above = path; above !== '';) {
      above = above.slice(0, above.lastIndexOf('/', above.length - 2) + 1);
      const quota = this.#byNamespace.get(above);
      if (quota?.limit.inheritable) return quota;
    }
    return undefined;
  }
}
