import { defineCorePath } from '@coffer/core-define-part';
import { isBuiltInVersion } from '@coffer/core-engine-host';
import { RequestError, badRequest, field, returns } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { PLUGIN_KINDS, catalogView, findVersion, isAllowedIn, readEntries, readEntry, writeEntry } from './catalog.ts';
import type { CatalogEntry } from './catalog.ts';
import { kindOf, pluginFields, requireRootNamespace } from './plugin-catalog.path.ts';
import { keepPinnedVersion, pathsOf } from './plugin-mounts.ts';
import type { PluginService } from './plugin-service.ts';
import { canonicalVersion } from './plugin-version.ts';
import { pinShape, pinsResponse } from './responses.ts';

/** Undefined also where the caller's namespace may not use that version. */
function visiblePin(entry: CatalogEntry, { request }: RequestContext): string | undefined {
  const found = entry.pinned === undefined ? undefined : findVersion(entry, entry.pinned);
  return found && isAllowedIn(found, request.namespace) ? found.version : undefined;
}

const pinsPath = defineCorePath('plugins/pins', {
  fields: {},
  help: { synopsis: 'Lists pinned plugin versions.' },
  rootNamespaceOnly: false,
  read: {
    summary: 'List pinned versions',
    response: pinsResponse,
    handler: async (_: PluginService, _fields, context) => {
      const pins = [];
      for (const type of PLUGIN_KINDS)
        for (const [name, entry] of await readEntries(catalogView(context), type))
          pins.push({ name, type, version: visiblePin(entry, context) });
      return {
        data: {
          pinned_versions: pins.flatMap(({ version, ...pin }) => (version === undefined ? [] : { ...pin, version })),
        },
      };
    },
  },
});

const pinPath = defineCorePath('plugins/pins/:type/:name', {
  fields: {
    ...pluginFields,
    version: field.string('The semantic version to pin.', { default: '' }),
    force: field.bool('Return each mount to its own plugin_version, even if that is a downgrade.', {
      default: false,
      usedBy: ['delete'],
    }),
  },
  help: {
    synopsis: 'The pinned version of an external plugin. Built-in plugins cannot be pinned.',
    description: 'Every mount of the plugin runs this version from its next start or reload.',
  },
  rootNamespaceOnly: false,
  read: {
    summary: 'Read the pinned version',
    response: returns.data(pinShape),
    handler: async (_: PluginService, { type, name }, context) => {
      const version = visiblePin(await readEntry(catalogView(context), kindOf(type), name), context);
      if (version === undefined) throw new RequestError('not-found', 'no pinned version for this plugin');
      return { data: { name, type: kindOf(type), version } };
    },
  },
  update: {
    summary: 'Pin a version',
    response: returns.empty,
    handler: async (_: PluginService, { type, name, version: sent }, context) => {
      const kind = kindOf(type);
      requireRootNamespace(context);
      if (sent === '') throw badRequest('missing plugin version');
      const version = canonicalVersion(sent);
      if (isBuiltInVersion(version)) throw badRequest(`cannot pin a builtin plugin: "${version}"`);
      const view = catalogView(context);
      const entry = await readEntry(view, kind, name);
      if (!findVersion(entry, version))
        throw badRequest(`plugin not found in the catalog: ${type} plugin "${name}" has no version ${version}`);
      writeEntry(view, kind, name, { ...entry, pinned: version });
      return { status: 200 };
    },
  },
  delete: {
    summary: 'Remove the pin, if there is one',
    response: returns.empty,
    handler: async (service: PluginService, { type, name, force }, context) => {
      const kind = kindOf(type);
      requireRootNamespace(context);
      const view = catalogView(context);
      const entry = await readEntry(view, kind, name);
      const { pinned } = entry;
      if (pinned === undefined) return { status: 200 };
      const tuned = force ? [] : await keepPinnedVersion(service, kind, name, { ...entry, pinned });
      if (tuned.length > 0)
        context.warn(`plugin_version is now ${pinned} for ${pathsOf(tuned)}, which the pin had upgraded`);
      writeEntry(view, kind, name, { ...entry, pinned: undefined });
      return { status: 200 };
    },
  },
});

/** `sys/plugins/pins…`. */
export const pinPaths = [pinsPath, pinPath];
