import type { LiveMount, Mounts, NamespaceTree, PluginSource, Route, Router } from '@coffer/core-api';
import { isWithin, prefixOf } from '@coffer/core-router';
import type { CredentialFields } from '@coffer/feature-log-search';
import type { NamespaceRef, PathDeclaration } from '@coffer/sdk';
import type { PathAccess } from './path-accesses.ts';

export interface ScopeMountsDeps {
  readonly namespaces: Pick<NamespaceTree, 'mountsWithin'>;
  readonly router: Router;
  readonly mounts: Pick<Mounts, 'awaken'>;
  readonly plugins: Pick<PluginSource, 'engine'>;
}

/** The mounts of a namespace and of those below it. */
export interface ScopeMounts {
  readonly fields: Required<CredentialFields>;
  /** See `CredentialSource`. */
  readonly certificateLogins: readonly string[];
  /** Where a logged path is now, also after a move. Undefined if its mount is disabled or out of scope. */
  routeOf(access: Pick<PathAccess, 'mountAccessor' | 'path'>): Promise<Route | undefined>;
  /** For a deleted namespace: the same path in a mount that every namespace has. */
  builtInRouteOf(access: PathAccess): Route | undefined;
  /** Whether a mount has such a path. */
  serves(mount: LiveMount, path: string): boolean;
  /** Whether a built-in type keeps secrets by path. */
  keepsSecrets(type: string): Promise<boolean>;
}

/** A login that needs a second factor is completed with this. */
const PENDING_LOGIN_FIELD = 'mfa_request_id';

/** Wakes a namespace only when one of its mounts is asked for. */
export async function scopeMounts(deps: ScopeMountsDeps, within: NamespaceRef): Promise<ScopeMounts> {
  const { router, mounts, plugins } = deps;
  const homes = new Map<string, NamespaceRef>();
  const certificateLogins: string[] = [];
  const types = new Set<readonly PathDeclaration<unknown>[]>(router.all(within).map(({ type }) => type.paths));
  for await (const entry of deps.namespaces.mountsWithin(within)) {
    homes.set(entry.accessor, entry.namespace);
    const type = entry.external ? undefined : await plugins.engine(entry.table, entry.type);
    if (type) types.add(type.paths);
    if (type?.paths.some(({ login, clientCertificates }) => login && clientCertificates))
      certificateLogins.push(entry.namespace.path + prefixOf(entry));
  }
  const issued = [...types].flat().flatMap(({ issues }) => (typeof issues === 'object' ? [issues] : []));
  const routeIn = ({ entry, prefix }: LiveMount, path: string): Route | undefined =>
    router.route(entry.namespace, prefix + path);
  return {
    fields: {
      idFields: [...new Set(issued.map(({ idField }) => idField))],
      loginFields: [...new Set(issued.flatMap(({ loginField }) => loginField ?? [])), PENDING_LOGIN_FIELD],
    },
    certificateLogins,
    async routeOf({ mountAccessor, path }) {
      const home = homes.get(mountAccessor);
      if (home) await mounts.awaken(home);
      const mount = router.byAccessor(mountAccessor);
      return mount && isWithin(mount.entry.namespace, within) ? routeIn(mount, path) : undefined;
    },
    builtInRouteOf({ mountPoint, path }) {
      const route = router.route(within, mountPoint + path);
      return route?.mount.builtIn ? route : undefined;
    },
    serves: (mount, path) => routeIn(mount, path)?.path !== undefined,
    keepsSecrets: async (type) => (await plugins.engine('secret', type))?.secrets !== undefined,
  };
}
