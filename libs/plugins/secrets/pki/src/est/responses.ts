import { returns, schema } from '@coffer/sdk';

export const certificatesResponse = returns.raw('application/pkcs7-mime');

export const configResponse = returns.data({
  enabled: schema.bool('Whether EST is served.'),
  default_mount: schema.bool('Whether this mount serves `/.well-known/est`.'),
  default_path_policy: schema.string('Policy of requests without a label.'),
  label_to_path_policy: schema.keyValues('Policies by label.'),
  authenticators: schema.object('Auth methods of EST clients.', {
    cert: schema
      .object('For client certificates.', {
        accessor: schema.string('Accessor of the auth mount.'),
        cert_role: schema.string('Role to log in with.').optional(),
      })
      .optional(),
    userpass: schema
      .object('For HTTP basic authentication.', {
        accessor: schema.string('Accessor of the auth mount.'),
      })
      .optional(),
  }),
  enable_sentinel_parsing: schema.bool('The stored value of this field.'),
  audit_fields: schema.strings('The stored value of this field.'),
  last_updated: schema.string('When the configuration was written (RFC 3339).'),
});
