/* Keeps the mounts of an external plugin running as they are when its catalog entry loses a version or its pin. */
import type { MountEntry } from '@coffer/core-api';
import { prefixOf } from '@coffer/core-router';
import { compareVersions, shortList } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import { DATABASE_KIND, findRunnable } from './catalog.ts';
import type { CatalogEntry, PluginKind, Registration } from './catalog.ts';
import type { PluginService } from './plugin-service.ts';

const NAMED_MAX = 10;

/** Returns the paths of some mounts, with their namespaces, for a message. */
export const pathsOf = (mounts: readonly MountEntry[]): string =>
  shortList(
    mounts.map((mount) => mount.namespace.path + prefixOf(mount)),
    NAMED_MAX,
  );

/**
 * Returns the plugin's mounts in all namespaces, also in those that are not loaded. For a database plugin, these are
 * the mounts that may have connections of it.
 */
export async function mountsOf(
  { deps }: PluginService,
  kind: PluginKind,
  name: string,
): Promise<readonly MountEntry[]> {
  const usesPlugin = ({ external, table, type }: MountEntry): boolean =>
    kind === DATABASE_KIND
      ? !external && Boolean(deps.plugins.info(table, type)?.databases?.length)
      : external !== undefined && table === kind && type === name;
  const found: MountEntry[] = [];
  for await (const entry of deps.namespaces().mountsWithin(ROOT_NAMESPACE)) if (usesPlugin(entry)) found.push(entry);
  return found;
}

/** Returns those of a plugin's mounts that may start this version. The catalog does not see database connections. */
export function usersOf(
  mounts: readonly MountEntry[],
  kind: PluginKind,
  { version }: Registration,
): readonly MountEntry[] {
  if (kind === DATABASE_KIND) return mounts;
  return mounts.filter(({ pluginVersion, external }) => pluginVersion === version || external?.version === version);
}

/**
 * Tunes to the pinned version the mounts that the pin has upgraded, since an older version may not understand their
 * data. Call it before the pin is removed. Database plugins store no data, so their connections need nothing.
 *
 * @returns the mounts that were tuned
 * @throws RequestError `bad-request`, before any change, if such a mount has yet to start the pinned version
 */
export async function keepPinnedVersion(
  service: PluginService,
  kind: PluginKind,
  name: string,
  entry: CatalogEntry & { readonly pinned: string },
): Promise<readonly MountEntry[]> {
  if (kind === DATABASE_KIND) return [];
  const dependsOnPin = ({ pluginVersion, external }: MountEntry): boolean =>
    !findRunnable(entry, pluginVersion) || compareVersions(pluginVersion, external?.version ?? '') < 0;
  const dependents = (await mountsOf(service, kind, name)).filter(dependsOnPin);
  const onOtherVersion = dependents.filter(({ external }) => external?.version !== entry.pinned);
  if (onOtherVersion.length > 0)
    throw badRequest(
      `without the pin, ${pathsOf(onOtherVersion)} would be downgraded or could not start: pin the version that ` +
        'they run and remove that pin, or send force=true',
    );
  const mounts = service.deps.mounts();
  for (const mount of dependents) {
    await mounts.awaken(mount.namespace);
    await mounts.tune(mount, {}, { pluginVersion: entry.pinned });
  }
  return dependents;
}
