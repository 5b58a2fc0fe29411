import { returns, schema } from '@coffer/sdk';

const rotationShape = {
  rotation_period: schema.int('Seconds between rotations.').optional(),
  rotation_schedule: schema.string('Schedule of rotations, in cron syntax and UTC.').optional(),
  rotation_window: schema.int('Seconds after a scheduled time in which the rotation may run.').optional(),
};

export const credentialShape = {
  credential_type: schema.string('`password`, `rsa_private_key` or `client_certificate`.'),
  credential_config: schema.map('Settings of that type, without secrets.').optional(),
};

export const connectionResponse = returns.data({
  plugin_name: schema.string('Name of the database plugin.'),
  plugin_version: schema.string('Version of an external plugin.'),
  verify_connection: schema.bool('Whether a write tests the connection.'),
  allowed_roles: schema.strings('Roles that may use the connection.'),
  root_credentials_rotate_statements: schema.strings('Statements that rotate the root password.'),
  password_policy: schema.string('Policy that generates passwords.'),
  skip_static_role_import_rotation: schema.bool('Whether new static roles keep their password.'),
  terminate_sessions: schema.bool('Whether sessions end with their lease.').optional(),
  terminate_sessions_delay: schema
    .int('Seconds for which sessions outlast an expiry, until terminate_sessions is set.')
    .optional(),
  ...rotationShape,
  rotation_policy: schema.string('Always empty.'),
  disable_automated_rotation: schema.bool('Whether scheduled root rotation is paused.'),
  connection_details: schema
    .object('Settings of the plugin, without secrets.', {
      username: schema.string('The user that the server connects as.').optional(),
      connection_url: schema.string('Address of the database, with its password masked.').optional(),
    })
    .open(),
});

export const roleResponse = returns.data({
  db_name: schema.string('Name of the connection.'),
  creation_statements: schema.strings('Statements that create a user.'),
  revocation_statements: schema.strings('Statements that revoke a user.'),
  rollback_statements: schema.strings('Statements that roll back a failed creation.'),
  renew_statements: schema.strings('Statements that run on renewal.'),
  default_ttl: schema.int('TTL of leases in seconds; 0 for that of the mount.'),
  max_ttl: schema.int('Maximum TTL in seconds; 0 for that of the mount.'),
  ...credentialShape,
  share_per_entity: schema.bool('Whether the leases of one entity share a user.').optional(),
});

const username = schema.string('Name of the database user.');

export const credsResponse = returns.data({
  username,
  password: schema.string('Its password.').optional(),
  rsa_private_key: schema.string('Its private key in PEM, for the type `rsa_private_key`.').optional(),
  client_certificate: schema.string('Its certificate in PEM, for the type `client_certificate`.').optional(),
  private_key: schema.string('Private key of the certificate, in PEM.').optional(),
  private_key_type: schema.string('Type of that key.').optional(),
});

export const staticRoleResponse = returns.data({
  db_name: schema.string('Name of the connection.'),
  username,
  alternate_username: schema.string('Name of the second user, if the role has one.').optional(),
  active_username: schema.string('Which of the two users is served now.').optional().volatile(),
  rotation_statements: schema.strings('Statements that rotate the password.'),
  skip_import_rotation: schema.bool('As last written. Only the creation of the role acts on it.'),
  ...rotationShape,
  ...credentialShape,
  last_vault_rotation: schema.string('When the password was last rotated (RFC 3339).').optional().volatile(),
});

export const staticCredsResponse = returns.data({
  username,
  password: schema.string('The current password, for the type `password`.').optional(),
  rsa_private_key: schema.string('The current private key in PEM, for the type `rsa_private_key`.').optional(),
  ttl: schema.int('Seconds until the next rotation.'),
  last_vault_rotation: schema.string('When the password was last rotated (RFC 3339).').nullable(),
  ...rotationShape,
});

export const reloadResponse = returns.data({
  connections: schema.strings('The connections that were reloaded.'),
  count: schema.int('Their number.'),
});
