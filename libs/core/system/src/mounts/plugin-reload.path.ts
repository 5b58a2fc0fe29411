import { prefixOf } from '@coffer/core-api';
import { asFolder } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import type { MountEntry, Mounts, PluginSource } from '@coffer/core-api';
import { checkPluginType } from './plugin-catalog.path.ts';

export interface ReloadDeps {
  readonly mounts: () => Mounts;
  readonly plugins: PluginSource;
}

/** Clients that do not know the type of a plugin send this one. */
const ANY_TYPE = 'unknown';

/** Mounts of the namespace that come from plugins: all others are the core's own. */
const reloadable = (mounts: Mounts, namespace: NamespaceRef): readonly MountEntry[] =>
  (['secret', 'auth'] as const)
    .flatMap((table) => mounts.list(table, namespace))
    .filter((entry) => !mounts.traitsOf(entry).isBuiltIn);

/** Whether a mount runs the plugin. A database plugin runs within the engine that brings it. */
function runsPlugin({ plugins }: ReloadDeps, entry: MountEntry, type: string, name: string): boolean {
  const runs = {
    [entry.table]: plugins.info(entry.table, name)?.names.includes(entry.type),
    database: plugins.info(entry.table, entry.type)?.databases?.includes(name),
  };
  return Object.entries(runs).some(([ofType, isRun]) => isRun && (type === ANY_TYPE || type === ofType));
}

/** @throws RequestError for a mount that there is not */
function mountAt(all: readonly MountEntry[], path: string): MountEntry {
  const plain = asFolder(path);
  const entry = all.find((each) => prefixOf(each) === plain);
  if (!entry) throw badRequest(`mounts: there is none at "${plain}" that can be reloaded`);
  return entry;
}

async function reload(
  { mounts }: ReloadDeps,
  entries: readonly MountEntry[],
  scope: string,
  context: RequestContext,
): Promise<Response> {
  await Promise.all(entries.map((entry) => mounts().reload(entry)));
  if (entries.length === 0) context.warn('no plugins were reloaded');
  if (scope !== '') context.warn('scope: the active node has reloaded its mounts; the other nodes have not.');
  return { data: { reload_id: context.request.id }, ...(scope === 'global' ? { status: 202 } : {}) };
}

const scopeField = field.string('"global" asks for all nodes, but only the active one reloads.', { default: '' });
const description = 'It is done on the active node. Requests wait for the moment that it takes.';

/** `sys/plugins/reload/…`: new instances in the place of those that serve, such as one that misbehaves. */
export function pluginReloadPaths(deps: ReloadDeps): readonly PathDeclaration<unknown>[] {
  const all = ({ request }: RequestContext): readonly MountEntry[] => reloadable(deps.mounts(), request.namespace);
  return [
    definePath('plugins/reload/backend', {
      fields: {
        plugin: field.string('The plugin whose mounts begin anew.', { default: '' }),
        mounts: field.commaStrings('Or the mounts, by their paths.', { default: [], spelling: 'folder' }),
        scope: scopeField,
      },
      help: { synopsis: 'Begins mounts anew, with all that is stored.', description },
      update: {
        summary: 'Reload a plugin or some mounts',
        handler: async (_: unknown, { plugin, mounts, scope }, context: RequestContext): Promise<Response> => {
          if (plugin !== '' && mounts.length > 0) throw badRequest('plugin and mounts cannot be set at the same time');
          if (plugin === '' && mounts.length === 0) throw badRequest('plugin or mounts must be provided');
          const entries =
            plugin === ''
              ? mounts.map((path) => mountAt(all(context), path))
              : all(context).filter((entry) => runsPlugin(deps, entry, ANY_TYPE, plugin));
          return { ...(await reload(deps, entries, scope, context)), alsoAtTopLevel: true };
        },
      },
    }),
    definePath('plugins/reload/:type/:name', {
      fields: {
        type: field.name(`"secret", "auth", "database", or "${ANY_TYPE}" for all three.`),
        name: field.name('The name of the plugin.'),
        scope: scopeField,
      },
      help: { synopsis: 'Reloads the mounts of one plugin.', description },
      update: {
        summary: 'Reload a plugin',
        handler: (_: unknown, { type, name, scope }, context: RequestContext): Promise<Response> => {
          if (type !== ANY_TYPE) checkPluginType(type, deps);
          if (scope !== '' && scope !== 'global') throw badRequest('scope: expected "global" or nothing');
          const entries = all(context).filter((entry) => runsPlugin(deps, entry, type, name));
          return reload(deps, entries, scope, context);
        },
      },
    }),
  ];
}
