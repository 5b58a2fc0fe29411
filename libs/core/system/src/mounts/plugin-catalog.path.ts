import { RequestError, badRequest, definePath, failedWith, field } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, Response } from '@coffer/sdk';
import { runningVersion } from '@coffer/core-api';
import type { PluginSource } from '@coffer/core-api';
import { checkSemanticVersion, isBuiltInVersion } from './plugin-version.ts';

export interface CatalogDeps {
  readonly plugins: PluginSource;
  readonly version: string;
}

const registrationFields = {
  sha256: field.string('The hash of the program.', { default: '' }),
  command: field.string('How to run the program.', { default: '' }),
  version: field.string('Its semantic version.', { default: '' }),
  args: field.strings('Its arguments.'),
  env: field.strings('Its environment variables.', { secret: true }),
  oci_image: field.string('The container image, instead of a program.', { default: '' }),
  runtime: field.string('The plugin runtime of that image.'),
  download: field.bool('Whether the server fetches the plugin.'),
};

const registration = {
  summary: 'Rejected: external plugins are not supported',
  handler: (_: unknown, fields: FieldValues<typeof registrationFields>): never => rejectRegistration(fields),
};

const namesOf = (kind: 'secret' | 'auth', { plugins }: Pick<CatalogDeps, 'plugins'>): readonly string[] =>
  plugins
    .list(kind)
    .filter((info) => !info.singleton)
    .flatMap(({ names }) => names.slice(0, 1))
    .sort();

/** Names of plugins by the types that clients know. Those for databases come with their engine. */
const catalogOf = (deps: Pick<CatalogDeps, 'plugins'>): Readonly<Record<string, readonly string[]>> => ({
  auth: namesOf('auth', deps),
  database: deps.plugins
    .list('secret')
    .flatMap(({ databases = [] }) => databases)
    .sort(),
  secret: namesOf('secret', deps),
});

/** Undefined for a type that there is not. */
const namesOfType = (type: string, deps: Pick<CatalogDeps, 'plugins'>): readonly string[] | undefined =>
  new Map(Object.entries(catalogOf(deps))).get(type);

/** @throws RequestError `unsupported-path` for a type of plugin that there is not */
export function checkPluginType(type: string, deps: Pick<CatalogDeps, 'plugins'>): void {
  if (!namesOfType(type, deps)) throw new RequestError('unsupported-path');
}

function catalogPath(deps: CatalogDeps): PathDeclaration<unknown> {
  return definePath('plugins/catalog', {
    fields: {},
    help: { synopsis: 'The secrets engines and auth methods that can be mounted.' },
    read: {
      summary: 'All plugins',
      runs: 'local',
      handler: (): Response => {
        const catalog = catalogOf(deps);
        const detailed = Object.entries(catalog).flatMap(([type, names]) =>
          names.map((name) => ({
            name,
            type,
            builtin: true,
            deprecation_status: 'supported',
            version: runningVersion(deps),
          })),
        );
        return { data: { ...catalog, detailed } };
      },
    },
  });
}

function typePath(deps: CatalogDeps): PathDeclaration<unknown> {
  return definePath('plugins/catalog/:type', {
    fields: { type: field.name('"secret", "auth" or "database".'), ...registrationFields },
    help: { synopsis: 'The plugins of one type.' },
    sudo: true,
    read: {
      summary: 'Nothing: plugins are asked for by type and name',
      runs: 'local',
      handler: (_: unknown, { type }): Response => {
        if (namesOfType(type, deps)) throw new RequestError('unsupported-operation');
        return {
          status: 200,
          warnings: [`A plugin is asked for by its type, too: sys/plugins/catalog/<type>/${type}`],
        };
      },
    },
    update: registration,
    delete: { summary: 'Remove a registered plugin, of which there is none', handler: (): undefined => undefined },
    list: {
      summary: 'The plugins of a type',
      runs: 'local',
      handler: (_: unknown, { type }): Response => {
        const keys = namesOfType(type, deps);
        if (!keys) throw new RequestError('unsupported-operation');
        return { alsoAtTopLevel: true, data: { keys } };
      },
    },
  });
}

function pluginPath(deps: CatalogDeps): PathDeclaration<unknown> {
  return definePath('plugins/catalog/:type/:name', {
    fields: {
      type: field.name('"secret", "auth" or "database".'),
      name: field.name('The name of the plugin.'),
      ...registrationFields,
    },
    help: { synopsis: 'One plugin.' },
    sudo: true,
    read: {
      summary: 'One plugin',
      runs: 'local',
      handler: (_: unknown, { type, name, version }): Response | undefined => {
        if (!namesOfType(type, deps)?.includes(name)) return undefined;
        if (version !== '' && !isBuiltInVersion(version)) return undefined;
        return {
          data: {
            name,
            args: null,
            builtin: true,
            command: '',
            declarative: false,
            deprecation_status: 'supported',
            oci: false,
            sha256: '',
            version: runningVersion(deps),
          },
        };
      },
    },
    update: registration,
    delete: { summary: 'Remove a registered plugin, of which there is none', handler: (): undefined => undefined },
  });
}

/** `sys/plugins/catalog…`: what can be mounted. All is built in; nothing can be registered while running. */
export function pluginCatalogPaths(deps: CatalogDeps): readonly PathDeclaration<unknown>[] {
  return [catalogPath(deps), typePath(deps), pluginPath(deps)];
}

/** @throws RequestError always: 400 for a malformed request, else the status of a Vault without a plugin directory */
function rejectRegistration(fields: FieldValues<typeof registrationFields>): never {
  if (fields.version !== '') checkSemanticVersion(fields.version);
  else if (fields.sha256 === '') throw badRequest('missing SHA-256 value');
  if (fields.sha256 !== '' && fields.command === '' && fields.oci_image === '')
    throw badRequest('missing command value');
  if (!/^(?:[0-9a-fA-F]{2})*$/.test(fields.sha256)) throw badRequest('Could not decode SHA-256 value from Hex');
  throw failedWith('could not set plugin: this server runs built-in plugins only, external plugins are not supported');
}
