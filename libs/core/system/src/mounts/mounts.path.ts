import { asFolder, withEndSlash } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, PluginInfo, RequestContext, Response } from '@coffer/sdk';
import { hasRootToken, runningVersion } from '@coffer/core-api';
import type { MountEntry, PluginSource } from '@coffer/core-api';
import { mountData, readTuning, unknownInLockout } from './mount-data.ts';
import { NOUNS, findMount, tuneFields, tunePath } from './mount-tuning.path.ts';
import type { TuningDeps } from './mount-tuning.path.ts';
import { checkMountVersion } from './plugin-version.ts';

export interface MountPathDeps extends TuningDeps {
  readonly plugins: PluginSource;
}

const mountFields = {
  path: field.name('Path to mount at.', { spelling: 'folder' }),
  description: field.string('What the mount is for.'),
  config: field.map('Settings of the mount.'),
  local: field.bool('Shown as sent: nothing is replicated to other clusters.', { default: false }),
  seal_wrap: field.bool('Key services that guard the seal encrypt the values, too.', { default: false }),
  external_entropy_access: field.bool('Shown as sent: where a seal gives random bytes, all keys have them.', {
    default: false,
  }),
  options: field.keyValues('Options of the engine.', { alsoIn: 'config' }),
  plugin_version: field.string('Version of the plugin.'),
  accessor: field.string('The accessor that it had on another server; only root tokens may choose one.'),
};

/** The type of a new mount, which may go by several names. */
const typeFields = (sameValues: readonly (readonly string[])[]) => ({
  type: field.string("Type of the engine, such as 'kv'.", { sameValues }),
  plugin_name: field.string('Type of the engine, under its older name.', { newerName: 'type', sameValues }),
});

/**
 * Names of one type; of those that imply options each with the plain ones only: `kv-v1` is `kv`, and is not `kv-v2`.
 */
function sameTypes({ names, impliedOptions = {} }: PluginInfo): readonly (readonly string[])[] {
  const implying = Object.keys(impliedOptions);
  const plain = names.filter((name) => !implying.includes(name));
  return implying.length === 0 ? [plain] : implying.map((name) => [...plain, name]);
}

/** `sys/mounts` or `sys/auth`: the same table twice. */
export function mountPaths(table: 'secret' | 'auth', deps: MountPathDeps): readonly PathDeclaration<unknown>[] {
  const at = table === 'auth' ? 'auth' : 'mounts';
  const noun = NOUNS[table];
  return [
    definePath(at, {
      fields: {},
      help: { synopsis: `Lists the ${noun}s that are mounted.` },
      read: {
        summary: `The ${noun}s`,
        handler: (_: unknown, _fields, context): Response => {
          const entries = deps.mounts().list(table, context.request.namespace);
          return {
            alsoAtTopLevel: true,
            data: Object.fromEntries(entries.map((entry) => [entry.path, shown(entry, deps)])),
          };
        },
      },
    }),
    mountPath(`${at}/:path+`, table, deps),
    tunePath(`${at}/:path+/tune`, table, deps, table === 'auth' ? { sudo: true } : {}),
    // As in Vault, this is the way to tune auth methods without `sudo`.
    ...(table === 'secret' ? [tunePath('mounts/auth/:path+/tune', 'auth', deps, {})] : []),
  ];
}

function mountPath(pattern: string, table: 'secret' | 'auth', deps: MountPathDeps): PathDeclaration<unknown> {
  const noun = NOUNS[table];
  return definePath(pattern, {
    fields: { ...mountFields, ...typeFields(deps.plugins.list(table).flatMap(sameTypes)) },
    help: { synopsis: `Mounts, shows and unmounts a ${noun}.` },
    ...(table === 'auth' ? { sudo: ['read', 'update', 'delete'] as const } : {}),
    read: {
      summary: `One ${noun}`,
      handler: (_: unknown, fields, context): Response => {
        const entry =
          table === 'auth'
            ? findMount(deps.mounts(), table, context, fields.path)
            : servingMount(deps, context, fields.path);
        if (!entry)
          throw badRequest(
            `No ${table === 'auth' ? 'auth engine' : 'secret engine mount'} at ${withEndSlash(fields.path)}`,
          );
        return { alsoAtTopLevel: true, data: shown(entry, deps) };
      },
    },
    update: {
      summary: `Mount a ${noun}`,
      handler: async (_: unknown, fields, context): Promise<Response | undefined> => {
        const type = typeOf(fields.type, fields.plugin_name);
        const config = fields.config ?? {};
        const version = String(config.plugin_version || fields.plugin_version || '');
        const warnings = [
          ...checkMountVersion(version, type, runningVersion(deps)),
          ...unusedSettings(config),
          ...unknownInLockout(config.user_lockout_config),
        ];
        await deps.mounts().enable({
          table,
          namespace: context.request.namespace,
          path: fields.path,
          type,
          description: fields.description ?? '',
          options:
            context.request.data.options === null && !fields.config?.options
              ? null
              : { ...optionsOf(fields.config), ...fields.options },
          local: fields.local,
          sealWrap: fields.seal_wrap,
          externalEntropyAccess: fields.external_entropy_access,
          ...chosenAccessor(fields.accessor, context),
          tuning: readTuning(config),
        });
        return warnings.length === 0 ? undefined : { warnings };
      },
    },
    delete: {
      summary: `Unmount a ${noun}`,
      handler: async (_: unknown, fields, context): Promise<undefined> => {
        await deps.mounts().disable(table, context.request.namespace, fields.path);
        return undefined;
      },
    },
  });
}

/**
 * The mount that serves a path, of either table. Clients read auth methods as `sys/mounts/auth/…`, which needs no
 * `sudo`.
 */
function servingMount({ mounts }: MountPathDeps, { request }: RequestContext, path: string): MountEntry | undefined {
  const folder = asFolder(path);
  const [table, inTable] = folder.startsWith('auth/')
    ? (['auth', folder.slice('auth/'.length)] as const)
    : (['secret', folder] as const);
  return mounts()
    .list(table, request.namespace)
    .find((entry) => inTable.startsWith(entry.path));
}

const shown = (entry: MountEntry, { mounts, version }: MountPathDeps): Record<string, unknown> =>
  mountData(entry, mounts().traitsOf(entry).isBuiltIn, version);

/** Members of `config` that take effect, by name. */
const SETTINGS: ReadonlySet<string> = new Set([
  ...Object.entries(tuneFields).flatMap(([name, { noEffect }]) => (noEffect ? [] : [name])),
  'force_no_cache',
]);

/** Warns of the other members of `config`, unless they are empty: Go clients send all that they know. */
function unusedSettings(config: Readonly<Record<string, unknown>>): readonly string[] {
  const unused = Object.entries(config)
    .filter(([name, value]) => !SETTINGS.has(name) && (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([name]) => name);
  return unused.length === 0 ? [] : [`config: these settings have no effect: [${unused.join(' ')}]`];
}

/** Aliases of a former mount would log in by a new one with its accessor. @throws RequestError for who is not root */
function chosenAccessor(accessor: string | undefined, context: RequestContext): { readonly accessor?: string } {
  if (!accessor) return {};
  if (!hasRootToken(context)) throw badRequest('accessor: only root tokens may choose one');
  return { accessor };
}

/** The type that is asked for. @throws RequestError where there is none */
function typeOf(type: string | undefined, pluginName: string | undefined): string {
  if (!type) throw badRequest('backend type must be specified as a string');
  if (type !== 'plugin') return type;
  if (!pluginName) throw badRequest('plugin_name must be provided for plugin backend');
  return pluginName;
}

function optionsOf(config: Readonly<Record<string, unknown>> | undefined): Readonly<Record<string, string>> {
  const options = config?.options;
  if (typeof options !== 'object' || options === null) return {};
  return Object.fromEntries(
    Object.entries(options).filter((pair): pair is [string, string] => typeof pair[1] === 'string'),
  );
}
