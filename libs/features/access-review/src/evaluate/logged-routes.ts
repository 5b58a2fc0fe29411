/* Finds the declarations of a logged request, also where its mount or namespace exists only in the log. */
import type { PluginSource, Route, Router } from '@coffer/core-api';
import { assert, onceForEach } from '@coffer/kernel';
import { PathTable, ROOT_NAMESPACE } from '@coffer/sdk';
import type { EngineType, PathDeclaration, RoutedMount, SystemView } from '@coffer/sdk';

/** Where the other server has served a request. */
export interface LoggedMount {
  readonly type: string;
  /** Within the namespace, such as `auth/jwt/`. */
  readonly prefix: string;
  /** The request's path below the prefix. */
  readonly relativePath: string;
}

/** What the checks of parameters need of a route. */
export interface CheckedRoute {
  readonly mount: RoutedMount;
  readonly path: PathDeclaration;
  readonly captures: Readonly<Record<string, string>>;
  readonly isPlugin: boolean;
  readonly system: SystemView;
  /** Undefined if the mount exists only in the log. */
  readonly storagePrefix: string | undefined;
}

const tableOf = onceForEach(({ paths }: EngineType) => new PathTable(paths));

/** @returns none if the mount has no such path */
export function liveRoutes({ mount, path, captures }: Route): readonly CheckedRoute[] {
  const { prefix, type, entry, storagePrefix, context } = mount;
  const isPlugin = entry.external !== undefined;
  if (!path) return [];
  return [{ mount: { prefix, paths: type.paths }, path, captures, isPlugin, system: context.system, storagePrefix }];
}

/**
 * The log does not show a mount's options, so there is a route for each variant of its type that has the path.
 *
 * @returns none if this server has no such type or path
 */
export async function loggedRoutes(
  { plugins, router }: { readonly plugins: PluginSource; readonly router: Pick<Router, 'route'> },
  { type: name, prefix, relativePath }: LoggedMount,
): Promise<readonly CheckedRoute[]> {
  // Each namespace has the built-in mounts of the root.
  const inRoot = router.route(ROOT_NAMESPACE, prefix + relativePath);
  if (inRoot?.mount.builtIn) return liveRoutes(inRoot).map((route) => ({ ...route, storagePrefix: undefined }));
  const table = prefix.startsWith('auth/') ? 'auth' : 'secret';
  const type = await plugins.engine(table, name);
  const system = router.route(ROOT_NAMESPACE, 'sys/')?.mount.context.system;
  assert(system !== undefined, 'the system mount is always there');
  if (!type) return [];
  const allOptions = [{}, ...Object.values(plugins.info(table, name)?.impliedOptions ?? {})];
  const variants = new Set(allOptions.map((options) => type.forOptions?.(options) ?? type));
  return [...variants].flatMap((variant) => {
    const match = tableOf(variant).match(relativePath);
    if (!match) return [];
    const { path, captures } = match;
    const mount = { prefix, paths: variant.paths };
    return [{ mount, path, captures, isPlugin: false, system, storagePrefix: undefined }];
  });
}
