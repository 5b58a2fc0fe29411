import { returns, schema } from '@coffer/sdk';

export const tuningShape = {
  default_lease_ttl: schema.int('Default TTL in seconds.'),
  max_lease_ttl: schema.int('Maximum TTL in seconds.'),
  force_no_cache: schema.bool('The stored value of this setting.'),
  listing_visibility: schema.string('`unauth` if the mount is listed without a token.').optional(),
  audit_non_hmac_request_keys: schema.strings('Request fields that are audited in clear.').optional(),
  audit_non_hmac_response_keys: schema.strings('Response fields that are audited in clear.').optional(),
  passthrough_request_headers: schema.strings('Request headers that the mount receives.').optional(),
  allowed_response_headers: schema.strings('Response headers that it may set.').optional(),
  delegated_auth_accessors: schema.strings('Auth mounts to which it may delegate logins.').optional(),
  allowed_managed_keys: schema.strings('Managed keys that it may use.').optional(),
  identity_token_key: schema.string('Key that signs its plugin identity tokens.').optional(),
  trim_request_trailing_slashes: schema.bool('Whether trailing slashes of requests are removed.').optional(),
  token_type: schema.string('Type of the tokens that an auth method issues.').optional(),
};

export const lockoutShape = {
  user_lockout_counter_reset_duration: schema.int('Seconds after which failed logins are forgotten.').optional(),
  user_lockout_disable: schema.bool('Whether user lockout is off.').optional(),
  user_lockout_duration: schema.int('Seconds for which a user is locked out.').optional(),
  user_lockout_threshold: schema.int('Failed logins that cause a lockout.').optional(),
};

export const publicMountShape = {
  type: schema.string('Type of the mount.'),
  description: schema.string('Its description.'),
  options: schema.keyValues('Its options.').nullable(),
};

export const mountShape = {
  ...publicMountShape,
  accessor: schema.string('Its accessor.'),
  uuid: schema.string('Its UUID.'),
  config: schema.object('Its settings.', {
    ...tuningShape,
    user_lockout_config: schema.object('User lockout.', lockoutShape).optional(),
  }),
  deprecation_status: schema.string('`supported` for a built-in plugin.').optional(),
  external_entropy_access: schema.bool('Whether it was enabled with this flag.'),
  local: schema.bool('Whether it was enabled as local.'),
  seal_wrap: schema.bool('Whether it was enabled with seal wrapping.'),
  plugin_version: schema.string('The configured plugin version.'),
  running_plugin_version: schema.string('The running plugin version.'),
  running_sha256: schema.string('SHA-256 of an external plugin.'),
  tainted: schema.bool('Whether it is out of service.').optional(),
};

export const mountResponse = returns.data(mountShape);

export const mountsResponse = returns.data(schema.record('The mounts, by path.', mountShape));

export const tuningResponse = returns.data({
  ...tuningShape,
  ...lockoutShape,
  description: mountShape.description,
  options: schema.keyValues('Options of the mount.').optional(),
  external_entropy_access: mountShape.external_entropy_access.optional(),
  plugin_version: mountShape.plugin_version.optional(),
});

const migration_id = schema.string('ID of the move.');

export const remountResponse = returns.data({ migration_id });

export const remountStatusResponse = returns.data({
  migration_id,
  migration_info: schema.object('The move.', {
    source_mount: schema.string('The former path.'),
    target_mount: schema.string('The new path.'),
    status: schema.string('State of the move.'),
  }),
});
