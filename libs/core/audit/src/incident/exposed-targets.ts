import { isWithin } from '@coffer/core-api';
import type { LiveMount, Mounts, NamespaceTree, Router } from '@coffer/core-api';
import type { NamespaceRef, SecretTree } from '@coffer/sdk';
import type { PathAccess } from './investigation.ts';

export interface TargetsDeps {
  readonly router: Router;
  readonly mounts: Pick<Mounts, 'awaken'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
}

/** A KV secret that was read. */
export interface ReadSecret {
  readonly mount: LiveMount;
  readonly tree: SecretTree;
  readonly name: string;
  readonly access: PathAccess;
}

/** A static role whose credentials were read. */
export interface ReadRole {
  readonly namespace: NamespaceRef;
  readonly path: string;
  /** Undefined where the engine has no such endpoint, or is no longer mounted here. */
  readonly rotatePath: string | undefined;
  readonly readMs: number;
}

/** Engines and Vault's plugins name the paths of static roles alike. */
const STATIC_CREDENTIALS = /^static-creds?\/(.+)$/;

/** Finds the secrets and static roles behind the paths that were read, wherever in `within` their mounts are now. */
export async function targetsOf(
  deps: TargetsDeps,
  accesses: Iterable<PathAccess>,
  within: NamespaceRef,
): Promise<{ readonly secrets: readonly ReadSecret[]; readonly roles: readonly ReadRole[] }> {
  const { router } = deps;
  const secrets = new Map<string, ReadSecret>();
  const roles: ReadRole[] = [];
  for (const access of accesses) {
    const { path, readMs } = access;
    if (readMs === 0) continue;
    const mount = await mountOf(deps, access, within);
    const { namespace } = mount?.entry ?? access;
    const prefix = mount?.prefix ?? access.mountPoint;
    const secret = mount && secretOf(router, mount, access);
    if (secret) {
      const key = `${access.mountAccessor} ${secret.name}`;
      if (access.lastMs > (secrets.get(key)?.access.lastMs ?? 0)) secrets.set(key, secret);
    }
    const role = STATIC_CREDENTIALS.exec(path)?.[1];
    if (role === undefined || mount?.builtIn || mount?.type.secrets) continue;
    const rotatePath = `${prefix}rotate-role/${role}`;
    const canRotate = mount !== undefined && router.route(namespace, rotatePath)?.path !== undefined;
    roles.push({ namespace, path: prefix + path, rotatePath: canRotate ? rotatePath : undefined, readMs });
  }
  return { secrets: [...secrets.values()], roles };
}

/** Undefined unless the path returns the data of a KV secret. */
function secretOf(router: Router, mount: LiveMount, access: PathAccess): ReadSecret | undefined {
  const tree = mount.type.secrets;
  if (!tree) return undefined;
  const { path } = access;
  const [dataPrefix] = tree.readPaths('');
  if (path.startsWith(dataPrefix)) return { mount, tree, name: path.slice(dataPrefix.length), access };
  const pattern = router.route(mount.entry.namespace, mount.prefix + path)?.path?.pattern;
  if (pattern !== undefined && !pattern.startsWith(':')) return undefined;
  // No endpoint has this path: it was read before an upgrade from KV version 1, which made its data version 1.
  return { mount, tree, name: path, access: { ...access, version: 1 } };
}

async function mountOf(deps: TargetsDeps, access: PathAccess, within: NamespaceRef): Promise<LiveMount | undefined> {
  const namespace = await deps.namespaces.byId(access.namespace.id);
  if (namespace) await deps.mounts.awaken(namespace);
  const mount = deps.router.byAccessor(access.mountAccessor);
  return mount && isWithin(mount.entry.namespace, within) ? mount : undefined;
}
