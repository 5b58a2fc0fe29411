import { prefixOf } from '@coffer/core-router';
import type { MountEntry } from '@coffer/core-api';
import { compareVersions, shortList } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { DATABASE_KIND, findVersion } from './catalog.ts';
import type { CatalogEntry, PluginKind, Registration } from './catalog.ts';
import type { PluginService } from './plugin-service.ts';

/** A plugin in the catalog, before a change. */
interface Listed {
  readonly kind: PluginKind;
  readonly name: string;
  readonly entry: CatalogEntry;
}

const NAMED_MAX = 10;

const listOf = (texts: readonly string[]): string => shortList(texts, NAMED_MAX);

const pathOf = (mount: MountEntry): string => mount.namespace.path + prefixOf(mount);

/** In all namespaces: the mounts of the plugin or, for a database plugin, those that may have connections of it. */
function mountsOf({ deps }: PluginService, { kind, name }: Listed): readonly MountEntry[] {
  const mounts = deps.mounts();
  const table = kind === DATABASE_KIND ? 'secret' : kind;
  return [...new Set([ROOT_NAMESPACE.id, ...mounts.awake()])]
    .flatMap((id) => mounts.list(table, { id, path: '' }))
    .filter(({ external, type }) =>
      kind === DATABASE_KIND
        ? !external && deps.plugins.info(table, type)?.databases?.length
        : external && type === name,
    );
}

/** Of what cannot start again once this version is deregistered. */
export function deregistrationWarnings(service: PluginService, plugin: Listed, version: string): readonly string[] {
  const mounts = mountsOf(service, plugin);
  if (plugin.kind === DATABASE_KIND) {
    if (mounts.length === 0) return [];
    return [
      `connections in ${listOf(mounts.map(pathOf))} that use this version of "${plugin.name}", if any, will fail at their next start: register it again, or change their plugin_version`,
    ];
  }
  const users = mounts.filter(({ pluginVersion, external }) => [pluginVersion, external?.version].includes(version));
  if (users.length === 0) return [];
  return [
    `this version of "${plugin.name}" is in use by ${listOf(users.map(pathOf))}: it keeps running, but cannot start again; register it again, or tune or pin another version`,
  ];
}

/** Of what returns to an older or a missing version once the pin is removed. */
export function unpinWarnings(service: PluginService, plugin: Listed): readonly string[] {
  const { kind, entry } = plugin;
  const mounts = mountsOf(service, plugin);
  if (kind === DATABASE_KIND) {
    if (mounts.length === 0 || entry.versions[0]?.version === entry.pinned) return [];
    return [
      `connections in ${listOf(mounts.map(pathOf))} with an older plugin_version, if any, will be downgraded at their next start`,
    ];
  }
  const missing = mounts.filter(({ pluginVersion }) => !findVersion(entry, pluginVersion));
  const downgrades = mounts.flatMap((mount) => {
    const [from, to] = [mount.external?.version ?? '', mount.pluginVersion];
    if (missing.includes(mount) || compareVersions(to, from) >= 0) return [];
    return [`${pathOf(mount)} (${from} to ${to || 'no version'})`];
  });
  const warn = (what: string, texts: readonly string[]): readonly string[] =>
    texts.length > 0 ? [`${what}: ${listOf(texts)}; tune their plugin_version to ${entry.pinned ?? ''}`] : [];
  return [
    ...warn('these mounts will be downgraded at their next start', downgrades),
    ...warn('these mounts cannot start again, since their own version is not registered', missing.map(pathOf)),
  ];
}

/** Names the namespaces that a registration no longer allows. */
export function withdrawalWarnings(before: readonly string[], after: Registration): readonly string[] {
  const withdrawn = before.filter(
    (path) => !after.allowedNamespaces.some((allowed) => allowed === '*' || path.startsWith(allowed)),
  );
  if (withdrawn.length === 0) return [];
  return [
    `allowed_namespaces no longer includes ${listOf(withdrawn)}: mounts and connections of this version are stopped where it is not allowed, and their leases cannot be revoked`,
  ];
}
