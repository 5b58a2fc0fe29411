import { each, one } from './objects.ts';
import type { Data, Kind, MountKinds } from './objects.ts';

/** Of entities, groups and aliases, which show the time of the import. */
const IMPORT_TIMES = ['last_update_time'];

/** Of the identity store, besides entities, groups and their aliases. */
export const IDENTITY_SETTINGS: readonly Kind[] = [
  each('mfa/method'),
  each('mfa/login-enforcement'),
  one('oidc/config'),
  ...['key', 'role', 'assignment', 'client', 'scope'].map((name) => each(`oidc/${name}`)),
  each('oidc/provider', { ownAddressIn: 'issuer' }),
];

export const IDENTITY: MountKinds = {
  kinds: [
    ...['entity', 'entity-alias', 'group', 'group-alias'].map((name) =>
      each(`${name}/id`, {
        // Aliases are objects of their own, and `modify_index` counts a server's own writes.
        ignore: [...IMPORT_TIMES, 'aliases', 'alias', 'modify_index'],
        privateFields: ['metadata', 'custom_metadata'],
        // Vault keeps the aliases of an auth method that was disabled.
        isLeftover: (data) => name.endsWith('-alias') && data.mount_type === undefined,
      }),
    ),
    ...IDENTITY_SETTINGS,
  ],
  unreadable: "users' TOTP keys, the credentials of MFA methods, and OIDC signing keys",
};

/** IDs of a child namespace get another suffix. Groups are compared by name, each with its alias. */
export const CHILD_IDENTITY: MountKinds = {
  ...IDENTITY,
  kinds: [
    each('group/name', {
      ignore: [...IMPORT_TIMES, 'id', 'canonical_id', 'namespace_id', 'modify_index'],
      privateFields: ['metadata'],
    }),
    ...IDENTITY.kinds
      .filter(({ path }) => !path.startsWith('group'))
      .map((kind) =>
        kind.path.startsWith('entity')
          ? { ...kind, hasSuffix: true, ignore: [...(kind.ignore ?? []), 'id', 'namespace_id'] }
          : kind,
      ),
  ],
};

/** Coffer gives the method another ID, and returns no credentials. */
export const stepUpMethod = (type: string, name: string): Kind =>
  one(`mfa/method/${type}/${name}`, {
    ignore: ['id', 'namespace_id', 'integration_key', 'secret_key', 'api_token', 'settings_file_base64'],
  });

export const POLICIES: readonly Kind[] = [
  // Vault cannot read `root`, which has no rules.
  each('policies/acl', { tree: true, only: ['policy'], except: /^root$/ }),
  each('policies/password'),
];

export const LEASES: Kind = each('leases/lookup', {
  tree: true,
  // The leases of tokens, including wrapping tokens, are compared as tokens.
  // Pending rollbacks of an Azure engine are leases only in Coffer.
  except: /^auth\/|\/h[0-9a-f]{64}(\.\w+)?$|\/rollback\/[0-9a-f-]{36}$/,
  lookup: { path: 'leases/lookup', body: (id) => ({ lease_id: id }) },
  ignore: ['ttl'],
});

/** Of the root namespace. */
export const SETTINGS: readonly Kind[] = [
  one('config/cors'),
  one('config/auditing/request-headers'),
  each('config/ui/headers'),
  one('quotas/config'),
  each('quotas/rate-limit'),
  each('quotas/lease-count'),
  one('rotate/config'),
];

/** Compared where both servers use Raft storage. */
export const AUTOPILOT: Kind = one('storage/raft/autopilot/configuration');

/** Of the entries of `sys/mounts` and `sys/auth`: they describe the program, not the mount. */
const MOUNT_IGNORED = ['uuid', 'running_plugin_version', 'running_sha256', 'deprecation_status'];
const TUNING = [
  ...['audit_non_hmac_request_keys', 'audit_non_hmac_response_keys', 'listing_visibility', 'token_type'],
  ...['passthrough_request_headers', 'allowed_response_headers', 'allowed_managed_keys', 'delegated_auth_accessors'],
  ...['identity_token_key', 'trim_request_trailing_slashes', 'user_lockout_config', 'lockout_disable'],
  ...['lockout_threshold', 'lockout_duration', 'lockout_counter_reset_duration'],
];
const BUILT_IN = /^(ns_)?(system|identity|cubbyhole|token)$/;

/** Each server has its own built-in mounts. The registry of Vault Enterprise is not a mount in Coffer. */
export const mountRules = ({ type }: Data): Partial<Kind> | undefined =>
  type === 'agent_registry'
    ? undefined
    : {
        omitted: TUNING,
        ignore: BUILT_IN.test(String(type))
          ? [...MOUNT_IGNORED, 'accessor', 'allowed_response_headers']
          : MOUNT_IGNORED,
      };
