import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { checkPluginType } from './plugin-catalog.path.ts';
import type { CatalogDeps } from './plugin-catalog.path.ts';
import { checkSemanticVersion, isBuiltInVersion } from './plugin-version.ts';

/** `sys/plugins/pins…`. As in Vault, only external plugins can be pinned. There are none, and so no pins. */
export const pluginPinPaths = (deps: CatalogDeps): readonly PathDeclaration<unknown>[] => [
  definePath('plugins/pins', {
    fields: {},
    help: { synopsis: 'Lists the pinned versions of external plugins, of which there are none.' },
    read: { summary: 'The pinned versions', handler: (): Response => ({ data: { pinned_versions: [] } }) },
  }),
  definePath('plugins/pins/:type/:name', {
    fields: {
      type: field.name('"secret", "auth" or "database".'),
      name: field.name('The name of the plugin.'),
      version: field.string('The semantic version to pin.', { default: '' }),
    },
    help: { synopsis: 'The pinned version of an external plugin. Built-in plugins cannot be pinned.' },
    read: {
      summary: 'The pinned version',
      handler: (_: unknown, { type }): never => {
        checkPluginType(type, deps);
        throw new RequestError('not-found', 'no pinned version for this plugin');
      },
    },
    update: {
      summary: 'Rejected: external plugins are not supported',
      handler: (_: unknown, { type, name, version }): never => {
        checkPluginType(type, deps);
        if (version === '') throw badRequest('missing plugin version');
        checkSemanticVersion(version);
        if (isBuiltInVersion(version)) throw badRequest(`cannot pin a builtin plugin: "${version}"`);
        throw badRequest(`plugin not found in the catalog: ${type} plugin "${name}" has no version ${version}`);
      },
    },
    delete: {
      summary: 'Remove the pin, if there is one',
      handler: (_: unknown, { type }): Response => {
        checkPluginType(type, deps);
        return { status: 200 };
      },
    },
  }),
];
