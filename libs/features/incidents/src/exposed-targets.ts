import type { LiveMount, Route } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { Leak, StoredSecret } from './exposure-marks.ts';
import type { Investigation } from './investigation.ts';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';
import { reviewOf } from './review.ts';

/** Where something is now; where it was, if its mount is gone. */
interface Target {
  readonly namespace: NamespaceRef;
  readonly path: string;
}

/** A KV secret that was read. */
export interface ReadSecret extends Target, Leak {
  /** Undefined if its mount is gone. */
  readonly stored: StoredSecret | undefined;
}

/** A static role whose credentials were read. */
export interface ReadRole extends Target {
  readonly name: string;
  /** Undefined where the engine cannot rotate it, or is no longer mounted here. */
  readonly mount: LiveMount | undefined;
  readonly readMs: number;
}

/** Requests that a response does not undo. */
export interface Unhandled extends Target {
  readonly access: PathAccess;
  readonly remedy: string;
}

export interface Targets {
  readonly secrets: readonly ReadSecret[];
  readonly roles: readonly ReadRole[];
  readonly unhandled: readonly Unhandled[];
}

/** Engines and Vault's plugins name the paths of static roles alike. */
const STATIC_CREDENTIALS = /^static-creds?\/(.+)$/;
export const staticRoleAt = (path: string): string | undefined => STATIC_CREDENTIALS.exec(path)?.[1];
export const rotatePathOf = (name: string): string => `rotate-role/${name}`;

/** Sorts each access: it is a secret, a static role or a credential, is known to be harmless, or needs review. */
export async function targetsOf({ accesses, mounts, credentials }: Investigation): Promise<Targets> {
  const secrets = new Map<string, ReadSecret>();
  const roles: ReadRole[] = [];
  const unhandled: Unhandled[] = [];
  for (const access of accesses.values()) {
    await loopShare();
    const route = await mounts.routeOf(access);
    const mount = route?.mount;
    const { namespace } = mount?.entry ?? access;
    const path = (mount?.prefix ?? access.mountPoint) + access.path;
    const keepsSecrets = mount ? mount.type.secrets !== undefined : await mounts.keepsSecrets(access.mountType);
    const secret = keepsSecrets ? secretOf(route, access) : undefined;
    if (secret) {
      const key = `${access.mountAccessor} ${secret.path}`;
      const other = secrets.get(key) ?? secret;
      const last = secret.lastMs > other.lastMs ? secret : other;
      const highestVersion = Math.max(secret.highestVersion, other.highestVersion);
      secrets.set(key, { ...last, readMs: Math.max(secret.readMs, other.readMs), highestVersion });
    }
    const isRead = access.operation === 'read';
    const name = isRead && !keepsSecrets && !mount?.builtIn ? staticRoleAt(access.path) : undefined;
    if (name !== undefined) {
      const canRotate = mount !== undefined && mounts.serves(mount, rotatePathOf(name));
      roles.push({ namespace, path, name, mount: canRotate ? mount : undefined, readMs: access.lastMs });
      // A plugin may keep anything under such a path.
      if (!mount?.entry.external) continue;
    }
    const isHandled = (keepsSecrets && !isChange(access)) || credentials.accountsFor(access);
    const remedy = isHandled ? undefined : reviewOf(access, route ?? mounts.builtInRouteOf(access));
    if (remedy !== undefined) unhandled.push({ namespace, path, access, remedy });
  }
  return { secrets: [...secrets.values()].filter(({ readMs }) => readMs > 0), roles, unhandled };
}

const WITH_DATA: ReadonlySet<string> = new Set(['read', 'create', 'update', 'patch']);

/** Undefined unless the request read or wrote the data of a secret. */
function secretOf(route: Route | undefined, access: PathAccess): ReadSecret | undefined {
  const { path, lastMs, version, highestVersion } = access;
  if (!WITH_DATA.has(access.operation)) return undefined;
  const leak = { readMs: access.isRead ? lastMs : 0, lastMs, version, highestVersion };
  const tree = route?.mount.type.secrets;
  if (!route || !tree) {
    const name = version === undefined ? path : path.replace(/^data\//, '');
    return { ...leak, namespace: access.namespace, path: access.mountPoint + name, stored: undefined };
  }
  const { mount } = route;
  const named = (name: string): ReadSecret => ({
    ...leak,
    namespace: mount.entry.namespace,
    path: mount.prefix + name,
    stored: { mount, tree, name },
  });
  const [dataPrefix] = tree.readPaths('');
  if (path.startsWith(dataPrefix)) return named(path.slice(dataPrefix.length));
  if (route.path?.pattern.startsWith(':') === false) return undefined;
  // No endpoint has this path: it was read before an upgrade from KV version 1, which made its data version 1.
  return { ...named(path), version: 1 };
}
