import type { Hooks, LeaseConfirmation, MountEntry, PluginSource } from '@coffer/core-api';
import { hasRootToken } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { runningVersion } from '@coffer/core-engine-host';
import { checkSourceId } from '@coffer/core-records';
import { UUID, asFolder, withEndSlash } from '@coffer/kernel';
import { badRequest, field, invalidField, returns, wantsConfirmation } from '@coffer/sdk';
import type { DataOf, FieldValues, PathDeclaration, PluginInfo, RequestContext } from '@coffer/sdk';
import { mountData, readTuning, rejectProtectionsInOptions, unknownInLockout } from './mount-data.ts';
import { mountRemoval } from './mount-removal.ts';
import { NOUNS, findMount, servingMount, tuneFields, tunePath } from './mount-tuning.path.ts';
import type { TuningDeps } from './mount-tuning.path.ts';
import { checkMountVersion } from './plugin-version.ts';
import { mountResponse, mountsResponse } from './responses.ts';

export interface MountPathDeps extends TuningDeps {
  readonly plugins: PluginSource;
  readonly leases: () => LeaseConfirmation;
  readonly hooks: () => Pick<Hooks, 'confirmMountRemoval'>;
  /** Whether performance replication is enabled. */
  readonly hasServingSites?: () => boolean;
}

const LOCAL_IS_COPIED = 'local is not supported: performance secondaries copy and serve every mount. Remove it';

const mountFields = {
  path: field.name('Path to mount at.', { spelling: 'folder' }),
  description: field.string('Description of the mount.'),
  config: field.map('Configuration of the mount.', { members: tuneFields }),
  local: field.bool('Stored for compatibility: local mounts are replicated, too.', { default: false }),
  seal_wrap: field.bool('Enable seal wrapping: values are also encrypted by the auto-unseal KMS.', { default: false }),
  external_entropy_access: field.bool(
    'Stored for compatibility: entropy augmentation, if configured, applies to all mounts.',
    {
      default: false,
    },
  ),
  options: field.keyValues('Options of the engine.', { alsoIn: 'config' }),
  plugin_version: field.string('Version of the plugin.'),
  accessor: field.string('Accessor to keep when migrating the mount from another server. Requires a root token.'),
  uuid: field.string('UUID to keep when migrating the mount from another server. Requires a root token.'),
  backend_uuid: field.string("Backend UUID to keep when migrating an external plugin's mount. Requires import_hold."),
  import_hold: field.string(
    'ID of the server that the mount is imported from. Until sys/import-cut-over, the mount revokes no leases and ' +
      'changes no external credentials. Requires a root token.',
  ),
  force: field.bool('Disable the mount even if the cloud accounts of its roles cannot be deleted.', {
    usedBy: ['delete'],
  }),
};

/** The type of a new mount, which may go by several names. */
const typeFields = (sameValues: readonly (readonly string[])[]) => ({
  type: field.string("Type of the engine, such as 'kv'.", { sameValues }),
  plugin_name: field.string('Deprecated alias of type.', { newerName: 'type', sameValues }),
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
    defineCorePath(at, {
      fields: {},
      help: { synopsis: `Lists the ${noun}s that are mounted.` },
      rootNamespaceOnly: false,
      harmless: 'reads',
      read: {
        summary: `The ${noun}s`,
        response: mountsResponse,
        handler: (_: unknown, _fields, context) => {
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

/** @throws RequestError for a protection that a new mount would ignore */
function checkLoggedMount(data: Readonly<Record<string, unknown>>): undefined {
  const config = Object(data.config) as Readonly<Record<string, unknown>>;
  unknownInLockout(config.user_lockout_config);
  rejectProtectionsInOptions({ ...optionsOf(config), ...optionsOf(data) });
}

function mountPath(pattern: string, table: 'secret' | 'auth', deps: MountPathDeps): PathDeclaration<unknown> {
  const noun = NOUNS[table];
  return defineCorePath(pattern, {
    fields: { ...mountFields, ...typeFields(deps.plugins.list(table).flatMap(sameTypes)) },
    help: { synopsis: `Enables, reads or disables a mounted ${noun}.` },
    rootNamespaceOnly: false,
    harmless: 'reads',
    ...(table === 'auth' ? { sudo: ['read', 'update', 'delete'] as const } : {}),
    read: {
      summary: `One ${noun}`,
      response: mountResponse,
      handler: (_: unknown, fields, context) => {
        const entry =
          table === 'auth'
            ? findMount(deps.mounts(), table, context, fields.path)
            : servingMount(deps.mounts(), context, fields.path);
        if (!entry)
          throw badRequest(
            `No ${table === 'auth' ? 'auth engine' : 'secret engine mount'} at ${withEndSlash(fields.path)}`,
          );
        return { alsoAtTopLevel: true, data: shown(entry, deps) };
      },
    },
    update: {
      summary: `Enable the ${noun}`,
      effect: 'ordinary',
      response: returns.empty,
      checkLogged: (_fields, { data }) => checkLoggedMount(data),
      handler: async (_: unknown, fields, context): Promise<undefined> => {
        const type = typeOf(fields.type, fields.plugin_name);
        const config = fields.config ?? {};
        const version = String(config.plugin_version || fields.plugin_version || '');
        const warnings = [...unusedSettings(config), ...unknownInLockout(config.user_lockout_config)];
        rejectIgnoredSettings(table, type, fields, deps);
        const tuning = readTuning(config);
        if (tuning.allowedManagedKeys) await deps.managedKeys().authorizeGrant(context, tuning.allowedManagedKeys);
        const { external } = await deps.mounts().enable({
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
          ...chosenUuid(fields.uuid, context),
          ...chosenHold(fields.import_hold, context),
          ...(fields.backend_uuid ? { backendUuid: fields.backend_uuid } : {}),
          pluginVersion: version,
          tuning,
        });
        if (!external) warnings.unshift(...checkMountVersion(version, runningVersion(deps)));
        for (const warning of warnings) context.warn(warning);
      },
    },
    delete: {
      summary: `Disable the ${noun}`,
      removes: (_: unknown, { path }, { namespace }) => mountRemoval(deps.mounts(), { table, namespace, path }),
      response: returns.empty,
      handler: (_: unknown, fields, context) => disable(table, deps, fields, context),
    },
  });
}

/** The leases of an auth method's tokens, and what hooks clean up, go in the background unless the client waits. */
async function disable(
  table: 'secret' | 'auth',
  deps: MountPathDeps,
  { path, force }: Pick<FieldValues<typeof mountFields>, 'path' | 'force'>,
  { request, warn }: RequestContext,
): Promise<undefined> {
  const { namespace } = request;
  const remove = async (): Promise<undefined> =>
    void (await deps.mounts().disable(table, namespace, path, warn, force));
  const waits = wantsConfirmation(request);
  if (table === 'secret') {
    if (!waits) return remove();
    const entry = deps
      .mounts()
      .list(table, namespace)
      .find((each) => each.path === asFolder(path));
    await remove();
    await deps.hooks().confirmMountRemoval(entry ?? { namespace, path: asFolder(path) });
    return;
  }
  const subject = `auth/${withEndSlash(path)}`;
  const saltedIds = waits ? await deps.leases().tokensOfPrefix(namespace, subject) : [];
  return deps.leases().confirmRevocation({ namespace, subject, saltedIds }, remove, waits);
}

const shown = (entry: MountEntry, { mounts, version }: MountPathDeps): DataOf<typeof mountResponse> =>
  mountData(entry, mounts().traitsOf(entry).isBuiltIn, version);

/** An import, which brings the accessor, keeps a mount as its source had it. @throws RequestError `bad-request` */
function rejectIgnoredSettings(
  table: 'secret' | 'auth',
  type: string,
  fields: FieldValues<typeof mountFields>,
  deps: MountPathDeps,
): void {
  if (fields.accessor) return;
  if (fields.local && deps.hasServingSites?.()) throw badRequest(LOCAL_IS_COPIED);
  const isBuiltIn = deps.plugins.list(table).some(({ names }) => names.includes(type));
  if (isBuiltIn) rejectProtectionsInOptions({ ...optionsOf(fields.config), ...fields.options });
}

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

/** It names the mount's storage. @throws RequestError unless the caller is root */
function chosenUuid(uuid: string | undefined, context: RequestContext): { readonly uuid?: string } {
  if (!uuid) return {};
  if (!hasRootToken(context)) throw badRequest('uuid can only be set with a root token');
  if (!UUID.test(uuid)) throw invalidField('uuid', `expected a UUID, got "${uuid}"`);
  return { uuid };
}

/** A hold keeps leases from expiring. @throws RequestError unless the caller is root */
function chosenHold(source: string | undefined, context: RequestContext): { readonly heldFor?: string } {
  if (!source) return {};
  if (!hasRootToken(context)) throw badRequest('import_hold can only be set with a root token', 'import_hold');
  return { heldFor: checkSourceId('import_hold', source) };
}

/** Aliases of a former mount would log in by a new one with its accessor. @throws RequestError for who is not root */
function chosenAccessor(accessor: string | undefined, context: RequestContext): { readonly accessor?: string } {
  if (!accessor) return {};
  if (!hasRootToken(context)) throw badRequest('accessor can only be set with a root token');
  return { accessor };
}

/** The type that is asked for. @throws RequestError where there is none */
function typeOf(type: string | undefined, pluginName: string | undefined): string {
  if (!type) throw badRequest('backend type must be specified as a string');
  if (type !== 'plugin') return type;
  if (!pluginName) throw badRequest('plugin_name must be provided for plugin backend', 'plugin_name');
  return pluginName;
}

function optionsOf(config: Readonly<Record<string, unknown>> | undefined): Readonly<Record<string, string>> {
  const options = config?.options;
  if (typeof options !== 'object' || options === null) return {};
  return Object.fromEntries(
    Object.entries(options).filter((pair): pair is [string, string] => typeof pair[1] === 'string'),
  );
}
