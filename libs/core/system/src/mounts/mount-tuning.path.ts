import { asFolder, withEndSlash } from '@coffer/kernel';
import { RequestError, badRequest, definePath, field, sameTokenTypes } from '@coffer/sdk';
import type { PathDeclaration, PathTraits, RequestContext, Response } from '@coffer/sdk';
import { hasSudo, runningVersion } from '@coffer/core-api';
import type { MountEntry, Mounts } from '@coffer/core-api';
import { effectiveTtls, lockoutData, readTuning, tuningData, unknownInLockout } from './mount-data.ts';
import type { SystemTtl } from './mount-data.ts';
import { checkMountVersion } from './plugin-version.ts';
import { judgeTuning } from './tuning-rules.ts';

export interface TuningDeps {
  readonly mounts: () => Mounts;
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
  default_lease_ttl: field.string('TTL of leases; "system" for the default of the system.', durationText),
  max_lease_ttl: field.string('Longest TTL of leases; "system" for the limit of the system.', durationText),
  description: field.string('What the mount is for.'),
  audit_non_hmac_request_keys: field.commaStrings('Request fields that the audit log shows in clear.'),
  audit_non_hmac_response_keys: field.commaStrings('Response fields that the audit log shows in clear.'),
  options: field.keyValues('Options of the mount.'),
  listing_visibility: field.string("Whether unauthenticated listings show it: 'unauth' or 'hidden'."),
  passthrough_request_headers: field.commaStrings('Headers that the engine gets to see.'),
  allowed_response_headers: field.commaStrings('Headers that the engine may set.'),
  delegated_auth_accessors: field.commaStrings('Auth methods at which the engine may have its clients logged in.'),
  token_type: field.string('Type of the tokens of logins.', { sameValues: sameTokenTypes }),
  user_lockout_config: field.map('Lockout of users after failed logins.'),
  plugin_version: field.string('Version of the plugin.'),
  trim_request_trailing_slashes: field.bool('Serve a write to a path that ends with a slash as if it had none.'),
  allowed_managed_keys: field.commaStrings('Managed keys that the mount may use.', {
    noEffect: 'managed keys are not supported',
  }),
  identity_token_key: field.string('The key that signs plugin identity tokens.', {
    noEffect: 'plugin identity tokens are not supported',
  }),
  force_no_cache: field.bool('Sent by clients.', { noEffect: 'it can be set only when the mount is enabled' }),
  tainted: field.bool('false: the mount serves again, whose removal has failed.'),
};

/** The mount at exactly this path, with or without a slash at its end. */
export function findMount(
  mounts: Mounts,
  table: 'secret' | 'auth',
  { request }: RequestContext,
  path: string,
): MountEntry | undefined {
  const clean = asFolder(path);
  return mounts.list(table, request.namespace).find((entry) => entry.path === clean);
}

/** `…/tune`: the settings of a mount. */
export function tunePath(
  pattern: string,
  table: 'secret' | 'auth',
  deps: TuningDeps,
  rights: Pick<PathTraits, 'sudo'>,
): PathDeclaration<unknown> {
  const { mounts } = deps;
  const known = (context: RequestContext, path: string): MountEntry => {
    const entry = findMount(mounts(), table, context, path);
    const prefix = table === 'auth' ? 'auth/' : '';
    if (!entry) throw badRequest(`cannot fetch sysview for path "${prefix}${withEndSlash(path)}"`);
    return entry;
  };
  return definePath(pattern, {
    fields: tuneFields,
    help: { synopsis: `Shows and changes the settings of a mounted ${NOUNS[table]}.` },
    ...rights,
    read: {
      summary: 'The settings',
      handler: (_: unknown, fields, context): Response => ({
        alsoAtTopLevel: true,
        data: settingsData(known(context, fields.path), deps),
      }),
    },
    update: {
      summary: 'Change settings',
      handler: async (_: unknown, fields, context): Promise<Response | undefined> => {
        const entry = known(context, fields.path);
        const sent = Object.keys(context.request.data).filter((name) => name in tuneFields);
        const running = runningVersion(deps);
        const warnings = [
          ...judgeTuning(entry, mounts().traitsOf(entry), fields, sent),
          ...checkMountVersion(fields.plugin_version ?? '', entry.type, running),
          ...unknownInLockout(fields.user_lockout_config),
        ];
        const tuning = readTuning({ ...fields, force_no_cache: undefined });
        // Also at `sys/mounts/auth/…/tune`, which needs none otherwise: lockout is what stops password guessing.
        if (tuning.userLockout && !hasSudo(context))
          throw new RequestError('permission-denied', 'permission denied: user_lockout_config needs sudo');
        await mounts().tune(entry, tuning, {
          ...(fields.description === undefined ? {} : { description: fields.description }),
          ...(fields.options && Object.keys(fields.options).length > 0 ? { options: fields.options } : {}),
          ...(fields.plugin_version === undefined ? {} : { pluginVersion: fields.plugin_version && running }),
          ...(fields.tainted === false ? { serves: true } : {}),
        });
        return warnings.length === 0 ? undefined : { warnings };
      },
    },
  });
}

function settingsData(entry: MountEntry, deps: TuningDeps): Readonly<Record<string, unknown>> {
  return {
    ...tuningData(entry, deps.mounts().traitsOf(entry).isBuiltIn),
    ...effectiveTtls(entry, deps.systemTtl),
    description: entry.description,
    ...lockoutData(entry),
    ...(entry.externalEntropyAccess ? { external_entropy_access: true } : {}),
    ...(entry.pluginVersion === '' ? {} : { plugin_version: runningVersion(deps) }),
    ...(Object.keys(entry.options).length > 0 ? { options: entry.options } : {}),
  };
}
