import { defineCorePath } from '@coffer/core-define-part';
import { asFolder, withEndSlash } from '@coffer/kernel';
import { RequestError, badRequest, field, returns, samePaths, sameTokenTypes } from '@coffer/sdk';
import type { DataOf, PathDeclaration, RequestContext } from '@coffer/sdk';
import { coreContext, hasSudo, requireAccess } from '@coffer/core-authorizer';
import { runningVersion } from '@coffer/core-engine-host';
import { prefixOf } from '@coffer/core-router';
import type { CorePathTraits, ManagedKeyRegistry, MountEntry, Mounts } from '@coffer/core-api';
import {
  effectiveTtls,
  lockoutData,
  lockoutOptions,
  readTuning,
  rejectProtectionsInOptions,
  tuningData,
  unknownInLockout,
} from './mount-data.ts';
import type { SystemTtl } from './mount-data.ts';
import { checkMountVersion, shownVersion } from './plugin-version.ts';
import { judgeTuning } from './tuning-rules.ts';
import { tuningResponse } from './responses.ts';

export interface TuningDeps {
  readonly mounts: () => Mounts;
  readonly managedKeys: () => ManagedKeyRegistry;
  readonly systemTtl: SystemTtl;
  readonly version: string;
}

/** What the mounts of a table are called. */
export const NOUNS = { auth: 'auth method', secret: 'secret engine' } as const;

/** Beside durations the handler takes a word. */
const durationText = { spelling: 'duration', asWritten: true } as const;

/** The settings of a mount; `config` of a new one has the same. */
export const tuneFields = {
  path: field.name('Path of the mount.', { spelling: 'folder' }),
  default_lease_ttl: field.string('Default lease TTL, or "system" for the system default.', durationText),
  max_lease_ttl: field.string('Maximum lease TTL, or "system" for the system maximum.', durationText),
  description: field.string('Description of the mount.'),
  audit_non_hmac_request_keys: field.commaStrings('Request fields that audit devices log without HMAC.'),
  audit_non_hmac_response_keys: field.commaStrings('Response fields that audit devices log without HMAC.'),
  options: field.keyValues('Options of the mount.'),
  listing_visibility: field.string("Visibility in unauthenticated mount listings: 'unauth' or 'hidden'."),
  passthrough_request_headers: field.commaStrings('Request headers to pass through to the engine.'),
  allowed_response_headers: field.commaStrings('Response headers that the engine may set.'),
  delegated_auth_accessors: field.commaStrings(
    'Accessors of the auth methods to which the engine may delegate authentication.',
  ),
  token_type: field.string('Type of token that logins return.', { sameValues: sameTokenTypes }),
  user_lockout_config: field.map('User lockout settings for failed logins.', { knownOptions: lockoutOptions }),
  plugin_version: field.string('Version of the plugin.'),
  trim_request_trailing_slashes: field.bool('Trim the trailing slash from the path of write requests.'),
  allowed_managed_keys: field.commaStrings('Managed keys that the mount may use, by name or UUID.'),
  identity_token_key: field.string(
    "Name of the identity/oidc key that signs plugin identity tokens. Defaults to 'default'.",
  ),
  force_no_cache: field.bool('Accepted for compatibility.', {
    noEffect: 'it can be set only when the mount is enabled',
  }),
  tainted: field.bool('Set to false to put a mount back in service after disabling it failed.'),
};

/** The mount at exactly this path, with or without a slash at its end. */
export function findMount(
  mounts: Mounts,
  table: 'secret' | 'auth',
  { request }: RequestContext,
  path: string,
): MountEntry | undefined {
  const clean = asFolder(path);
  const found = mounts.list(table, request.namespace).find((entry) => entry.path === clean);
  if (!found) mounts.requireComplete(request.namespace);
  return found;
}

/**
 * The mount that serves a path, of either table. Clients read auth methods as `sys/mounts/auth/…`, which needs no
 * `sudo`.
 */
export function servingMount(mounts: Mounts, { request }: RequestContext, path: string): MountEntry | undefined {
  const folder = asFolder(path);
  const [table, inTable] = folder.startsWith('auth/')
    ? (['auth', folder.slice('auth/'.length)] as const)
    : (['secret', folder] as const);
  const found = mounts.list(table, request.namespace).find((entry) => inTable.startsWith(entry.path));
  if (!found) mounts.requireComplete(request.namespace);
  return found;
}

/**
 * A path inside a mount must not bypass the rules for the mount's own tune path: not its parameters, its control group
 * or a missing `sudo`.
 *
 * @throws RequestError `permission-denied`
 */
function authorizeAt(ownPath: string, context: RequestContext): void {
  const access = { ...context.request, path: ownPath, sudo: hasSudo(context) };
  requireAccess(coreContext(context), access, `permission denied: the request also needs access to ${ownPath}`);
}

/** `…/tune`: the settings of a mount. */
export function tunePath(
  pattern: string,
  table: 'secret' | 'auth',
  deps: TuningDeps,
  rights: Pick<CorePathTraits, 'sudo'>,
): PathDeclaration<unknown> {
  const { mounts } = deps;
  const known = (context: RequestContext, path: string): MountEntry => {
    const exact = findMount(mounts(), table, context, path);
    if (exact) return exact;
    // Terraform tunes the Google Cloud auth method by a path inside it.
    const whole = prefixOf({ table, path: withEndSlash(path) });
    const entry = servingMount(mounts(), context, whole);
    if (entry?.table !== table) throw badRequest(`cannot fetch sysview for path "${whole}"`);
    authorizeAt(`sys/${pattern.replace(':path+/', () => entry.path)}`, context);
    return entry;
  };
  return defineCorePath(pattern, {
    fields: tuneFields,
    help: { synopsis: `Reads or tunes the configuration of a mounted ${NOUNS[table]}.` },
    ...(table === 'auth' && { otherPaths: samePaths('auth/:path/tune', 'mounts/auth/:path/tune') }),
    rootNamespaceOnly: false,
    harmless: 'reads',
    ...rights,
    read: {
      summary: 'Read the configuration',
      response: tuningResponse,
      handler: (_: unknown, fields, context) => ({
        alsoAtTopLevel: true,
        data: settingsData(known(context, fields.path), deps),
      }),
    },
    update: {
      summary: 'Update the configuration',
      response: returns.empty,
      checkLogged: (_fields, { data }): undefined => {
        rejectProtectionsInOptions(Object(data.options) as Readonly<Record<string, string>>);
      },
      handler: async (_: unknown, fields, context) => {
        const entry = known(context, fields.path);
        const sent = Object.keys(context.request.data).filter((name) => name in tuneFields);
        const running = runningVersion(deps);
        const version = fields.plugin_version;
        const warnings = judgeTuning(entry, mounts().traitsOf(entry), fields, sent);
        if (!entry.external) for (const warning of checkMountVersion(version ?? '', running)) context.warn(warning);
        for (const warning of unknownInLockout(fields.user_lockout_config)) context.warn(warning);
        if (!entry.external) rejectProtectionsInOptions(fields.options ?? {}, entry.options);
        const tuning = readTuning({ ...fields, force_no_cache: undefined });
        // Also at `sys/mounts/auth/…/tune`, which needs none otherwise: lockout is what stops password guessing.
        if (tuning.userLockout && !hasSudo(context))
          throw new RequestError('permission-denied', 'permission denied: user_lockout_config needs sudo');
        const added = tuning.allowedManagedKeys?.filter((key) => !entry.tuning.allowedManagedKeys?.includes(key));
        if (added) await deps.managedKeys().authorizeGrant(context, added);
        await mounts().tune(entry, tuning, {
          ...(fields.description === undefined ? {} : { description: fields.description }),
          ...(fields.options && Object.keys(fields.options).length > 0 ? { options: fields.options } : {}),
          ...(version === undefined ? {} : { pluginVersion: version }),
          ...(fields.tainted === false ? { serves: true } : {}),
        });
        return warnings.length === 0 ? undefined : { warnings };
      },
    },
  });
}

function settingsData(entry: MountEntry, deps: TuningDeps): DataOf<typeof tuningResponse> {
  return {
    ...tuningData(entry, deps.mounts().traitsOf(entry).isBuiltIn),
    ...effectiveTtls(entry, deps.systemTtl),
    description: entry.description,
    ...lockoutData(entry),
    ...(entry.externalEntropyAccess ? { external_entropy_access: true } : {}),
    ...(entry.pluginVersion === '' ? {} : { plugin_version: shownVersion(entry, runningVersion(deps)) }),
    ...(Object.keys(entry.options).length > 0 ? { options: entry.options } : {}),
  };
}
