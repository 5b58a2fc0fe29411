import { jsonSchemaOf, schema } from '@coffer/sdk';
import type { JsonSchema } from '@coffer/sdk';

/** The members of every response beside `data` and `auth`. */
export const ENVELOPE: JsonSchema = jsonSchemaOf({
  request_id: schema.string('ID of the request, as in the audit log.'),
  lease_id: schema.string('ID of the lease; empty for none.'),
  lease_duration: schema.int('Seconds for which the data is valid.'),
  renewable: schema.bool('Whether the lease can be renewed.'),
  mount_type: schema.string('Type of the mount that served the request.'),
  warnings: schema.strings('Warnings about the request.').nullable(),
  wrap_info: schema
    .object('The wrapping token. If it is set, `data` and `auth` are null until it is unwrapped.', {
      token: schema.string('The token.'),
      accessor: schema.string('Its accessor.'),
      ttl: schema.int('Its TTL in seconds.'),
      creation_time: schema.string('When it was created (RFC 3339).'),
      creation_path: schema.string('Path of the wrapped request.'),
      wrapped_accessor: schema.string('Accessor of the wrapped token or secret ID.').optional(),
    })
    .nullable(),
});

const mfaRequirement = schema.object('What `sys/mfa/validate` needs to complete the login.', {
  mfa_request_id: schema.string('ID of the pending login.'),
  mfa_constraints: schema.record('The login enforcements, by name.', {
    any: schema.array('Methods of which one is required.', {
      id: schema.string('ID of the method.'),
      type: schema.string('Its type.'),
      name: schema.string('Its name.').optional(),
      uses_passcode: schema.bool('Whether it takes a passcode.').optional(),
      self_enrollment_enabled: schema.bool('Whether the user may enroll now.').optional(),
    }),
  }),
});

/** `auth` of a login, or of a new or renewed token. */
export const AUTH: JsonSchema = schema.object('The token.', {
  client_token: schema.string('The token; empty while MFA is required, and after a renewal by accessor.'),
  accessor: schema.string('Its accessor.'),
  token_type: schema.string('Its type.'),
  policies: schema.strings('All its policies.').nullable(),
  token_policies: schema.strings('Policies of the token itself.').nullable(),
  identity_policies: schema.strings('Policies of its entity and groups.').optional(),
  metadata: schema.keyValues('Its metadata.').nullable(),
  lease_duration: schema.int('Its TTL in seconds.'),
  renewable: schema.bool('Whether it can be renewed.'),
  entity_id: schema.string('ID of its entity; empty for none.'),
  orphan: schema.bool('Whether it has no parent.'),
  num_uses: schema.int('How often it may be used; 0 for unlimited.'),
  mfa_requirement: mfaRequirement.nullable(),
}).json;
