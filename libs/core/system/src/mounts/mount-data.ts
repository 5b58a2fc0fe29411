import {
  badRequest,
  coerce,
  field,
  invalidField,
  isRawJson,
  protectionOf,
  rejectUnknownProtections,
  unknownMembers,
} from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import { isOfNamespace, runningVersion, shownType } from '@coffer/core-engine-host';
import type { MountEntry, MountTuning, TuningChange, UserLockoutTuning } from '@coffer/core-api';
import { DURATION_SECONDS_MAX, parseDurationSeconds } from '@coffer/kernel';
import { shownVersion } from './plugin-version.ts';
import type { lockoutShape, mountShape, tuningShape } from './responses.ts';

/** The TTLs of leases where a mount sets none. */
export interface SystemTtl {
  readonly defaultSeconds: number;
  readonly maxSeconds: number;
}

/**
 * What clients see of a mount's settings; lists only where set, as Vault has it.
 *
 * @param isBuiltIn see `MountTraits`
 */
export function tuningData(entry: MountEntry, isBuiltIn: boolean): Infer<typeof tuningShape> {
  const { tuning } = entry;
  const listed = (values: readonly string[] | undefined, name: string): Record<string, unknown> =>
    values && values.length > 0 ? { [name]: values } : {};
  return {
    default_lease_ttl: tuning.defaultLeaseTtlSeconds,
    max_lease_ttl: tuning.maxLeaseTtlSeconds,
    force_no_cache: tuning.forceNoCache,
    ...(tuning.listingVisibility ? { listing_visibility: tuning.listingVisibility } : {}),
    ...listed(tuning.auditNonHmacRequestKeys, 'audit_non_hmac_request_keys'),
    ...listed(tuning.auditNonHmacResponseKeys, 'audit_non_hmac_response_keys'),
    ...listed(tuning.passthroughRequestHeaders, 'passthrough_request_headers'),
    ...listed(tuning.allowedResponseHeaders, 'allowed_response_headers'),
    ...listed(tuning.delegatedAuthAccessors, 'delegated_auth_accessors'),
    ...listed(tuning.allowedManagedKeys, 'allowed_managed_keys'),
    ...(tuning.identityTokenKey ? { identity_token_key: tuning.identityTokenKey } : {}),
    ...(tuning.trimsTrailingSlashes ? { trim_request_trailing_slashes: true } : {}),
    ...(entry.table === 'auth' ? { token_type: tuning.tokenType ?? usualTokenType(entry, isBuiltIn) } : {}),
  };
}

/** The TTLs in effect: the system's where the mount has none of its own. */
export const effectiveTtls = ({ tuning }: MountEntry, systemTtl: SystemTtl) => ({
  default_lease_ttl: tuning.defaultLeaseTtlSeconds || systemTtl.defaultSeconds,
  max_lease_ttl: tuning.maxLeaseTtlSeconds || systemTtl.maxSeconds,
});

/** The tuned settings of user lockout; undefined where none was tuned. */
export function lockoutData({ tuning: { userLockout } }: MountEntry): Infer<typeof lockoutShape> | undefined {
  if (!userLockout) return undefined;
  return {
    user_lockout_counter_reset_duration: userLockout.counterResetSeconds,
    user_lockout_disable: userLockout.disabled,
    user_lockout_duration: userLockout.durationSeconds,
    user_lockout_threshold: userLockout.threshold,
  };
}

/**
 * A mount as `sys/mounts` and `sys/auth` list it.
 *
 * @param isBuiltIn see `MountTraits`
 */
export function mountData(entry: MountEntry, isBuiltIn: boolean, version: string): Infer<typeof mountShape> {
  const lockout = lockoutData(entry);
  const { external } = entry;
  return {
    accessor: entry.accessor,
    config: { ...tuningData(entry, isBuiltIn), ...(lockout ? { user_lockout_config: lockout } : {}) },
    ...(isBuiltIn || external ? {} : { deprecation_status: 'supported' }),
    description: entry.description,
    external_entropy_access: entry.externalEntropyAccess,
    local: entry.local,
    options: entry.optionsNull || (isBuiltIn && Object.keys(entry.options).length === 0) ? null : entry.options,
    plugin_version: shownVersion(entry, runningVersion({ version })),
    running_plugin_version: external?.version ?? runningVersion({ version }),
    running_sha256: external?.sha256 ?? '',
    seal_wrap: entry.sealWrap,
    // Vault has no such field: it is there only where an operator has to know.
    ...(entry.tainted ? { tainted: true } : {}),
    type: shownType(entry, isBuiltIn),
    uuid: entry.uuid,
  };
}

const usualTokenType = (entry: MountEntry, isBuiltIn: boolean): string =>
  isOfNamespace(entry, isBuiltIn) ? 'default' : 'default-service';

/** A TTL in a mount's settings: "system" stands for the system's, '' for no change. @throws RequestError */
function ttlOf(value: unknown, which: string): number | undefined {
  if (value === undefined || value === null || value === '') return undefined;
  if (value === 'system') return 0;
  const seconds = secondsOf(value);
  if (seconds === undefined) {
    const shown = typeof value === 'string' || typeof value === 'number' ? ` of ${String(value)}` : '';
    throw badRequest(`unable to parse ${which} TTL${shown}: invalid duration`);
  }
  return seconds;
}

/** Whole seconds, or a duration in text; undefined for what is neither, negative, or too long for a time to hold. */
function secondsOf(value: unknown): number | undefined {
  const number = isRawJson(value) ? Number(value.rawJSON) : value;
  const seconds = typeof number === 'string' ? parseDurationSeconds(number) : number;
  return typeof seconds === 'number' && Number.isInteger(seconds) && seconds >= 0 && seconds <= DURATION_SECONDS_MAX
    ? seconds
    : undefined;
}

function listOf(value: unknown, name: string): readonly string[] | undefined {
  if (value === undefined || value === null) return undefined;
  const items: readonly unknown[] =
    typeof value === 'string'
      ? value
          .split(',')
          .map((item) => item.trim())
          .filter((item) => item !== '')
      : Array.isArray(value)
        ? value
        : [Number.NaN];
  if (!items.every((item) => typeof item === 'string')) throw badRequest(`${name} must be a list of strings`);
  return items as readonly string[];
}

function flagOf(value: unknown, name: string): boolean | undefined {
  return value === undefined || value === null ? undefined : (coerce(name, field.bool(name), value) as boolean);
}

const TOKEN_TYPES: ReadonlySet<string> = new Set(['', 'default-service', 'default-batch', 'service', 'batch']);

/**
 * The settings in a request (`config` of a new mount, or the fields of `tune`): only what was sent.
 *
 * @throws RequestError naming the field and what was expected
 */
export function readTuning(sent: Readonly<Record<string, unknown>>): TuningChange {
  const text = (name: string): string | undefined => {
    const value = sent[name];
    if (value === undefined || value === null) return undefined;
    if (typeof value !== 'string') throw badRequest(`${name} must be a string`);
    return value;
  };
  const visibility = text('listing_visibility');
  const tokenType = text('token_type');
  if (tokenType !== undefined && !TOKEN_TYPES.has(tokenType)) throw badRequest("invalid value for 'token_type'");
  const lockout = sent.user_lockout_config;
  return withoutUndefined({
    defaultLeaseTtlSeconds: ttlOf(sent.default_lease_ttl, 'default'),
    maxLeaseTtlSeconds: ttlOf(sent.max_lease_ttl, 'max'),
    forceNoCache: flagOf(sent.force_no_cache, 'force_no_cache'),
    trimsTrailingSlashes: flagOf(sent.trim_request_trailing_slashes, 'trim_request_trailing_slashes'),
    allowedManagedKeys: listOf(sent.allowed_managed_keys, 'allowed_managed_keys'),
    identityTokenKey: text('identity_token_key'),
    listingVisibility: visibility as MountTuning['listingVisibility'],
    auditNonHmacRequestKeys: listOf(sent.audit_non_hmac_request_keys, 'audit_non_hmac_request_keys'),
    auditNonHmacResponseKeys: listOf(sent.audit_non_hmac_response_keys, 'audit_non_hmac_response_keys'),
    passthroughRequestHeaders: listOf(sent.passthrough_request_headers, 'passthrough_request_headers'),
    allowedResponseHeaders: listOf(sent.allowed_response_headers, 'allowed_response_headers'),
    delegatedAuthAccessors: listOf(sent.delegated_auth_accessors, 'delegated_auth_accessors'),
    tokenType: (tokenType === '' ? 'default-service' : tokenType) as MountTuning['tokenType'],
    userLockout: lockout === undefined || lockout === null ? undefined : readLockout(lockout),
  });
}

/** The members of `user_lockout_config`. */
export const lockoutOptions = {
  lockout_counter_reset: field.any('Time after which the count of failed logins is reset.'),
  lockout_counter_reset_duration: field.any('Another name of lockout_counter_reset.'),
  lockout_disable: field.bool('Turn the lockout off.'),
  lockout_duration: field.any('How long a user stays locked out.'),
  lockout_threshold: field.any('Number of failed logins that locks a user out.'),
};

/** Warns of members of `user_lockout_config` that `readTuning` does not know. */
export const unknownInLockout = (sent: unknown): readonly string[] =>
  unknownMembers('user_lockout_config', sent, lockoutOptions);

/**
 * Built-in engines read no options but `version` and `cas_required`: other limits are in their own configuration.
 *
 * @param stored options that the mount already has, and that may be written back
 * @throws RequestError `bad-request`
 */
export function rejectProtectionsInOptions(
  sent: Readonly<Record<string, string>>,
  stored?: Readonly<Record<string, string>> | null,
): void {
  const changed = Object.entries(sent).filter(([name, value]) => stored?.[name] !== value);
  rejectUnknownProtections('options', Object.fromEntries(changed), ['version', 'cas_required'], remedyOfOption);
}

function remedyOfOption(name: string): string | undefined {
  if (protectionOf(name) === 'safety-option') return undefined;
  if (/^(default|max)[-_]lease[-_]ttl$/.test(name)) return "set it in the mount's config, or tune the mount";
  return "write it to the engine's own paths, such as config";
}

function readLockout(sent: unknown): Partial<UserLockoutTuning> | undefined {
  if (typeof sent !== 'object' || sent === null || Array.isArray(sent))
    throw badRequest('user_lockout_config must be a map', 'user_lockout_config');
  const fields = sent as Readonly<Record<string, unknown>>;
  if (Object.keys(fields).length === 0) return undefined;
  const number = (name: string): number | undefined => {
    const value = fields[name];
    if (value === undefined || value === null || value === '') return undefined;
    if (value === 'system') return 0;
    const read = secondsOf(value);
    if (read === undefined)
      throw invalidField('user_lockout_config', `${name} must be a number or duration that is not negative`);
    return read;
  };
  const disabled = fields.lockout_disable ?? undefined;
  if (disabled !== undefined && !['true', 'false'].includes(String(disabled)))
    throw invalidField('user_lockout_config', 'lockout_disable must be true or false');
  return withoutUndefined<UserLockoutTuning>({
    disabled: disabled === undefined ? undefined : String(disabled) === 'true',
    threshold: number('lockout_threshold'),
    durationSeconds: number('lockout_duration'),
    counterResetSeconds: number('lockout_counter_reset_duration') ?? number('lockout_counter_reset'),
  });
}

function withoutUndefined<T extends object>(value: { [K in keyof T]: T[K] | undefined }): Partial<T> {
  return Object.fromEntries(Object.entries(value).filter(([, inner]) => inner !== undefined)) as Partial<T>;
}
