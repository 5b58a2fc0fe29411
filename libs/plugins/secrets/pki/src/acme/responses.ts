import { returns, schema } from '@coffer/sdk';

export const protocolResponse = returns.raw('application/json', 'application/pem-certificate-chain');

export const bindingShape = {
  key_type: schema.string('Always `hs`.'),
  acme_directory: schema.string('The directory for which the key is valid.'),
  created_on: schema.string('When it was created (RFC 3339).'),
};

export const newBindingResponse = returns.data({
  id: schema.string('ID of the EAB key.'),
  key: schema.string('The EAB key.'),
  ...bindingShape,
});

export const configResponse = returns.data({
  enabled: schema.bool('Whether ACME is served.'),
  allowed_issuers: schema.strings('Issuers that ACME may use.'),
  allowed_roles: schema.strings('Roles that ACME may use.'),
  allow_role_ext_key_usage: schema.bool('Whether the extended key usages of roles apply.'),
  default_directory_policy: schema.string('`forbid`, `sign-verbatim` or `role:NAME`.'),
  dns_resolver: schema.string('DNS server for challenges; empty for those of the system.'),
  eab_policy: schema.string('When external account binding is required.'),
  max_ttl: schema.int('Maximum lifetime of certificates, in seconds.'),
  allowed_internal_addresses: schema.strings('Private addresses at which challenges may be validated.'),
  challenge_permitted_ip_ranges: schema.strings('If set, challenges are validated only at these addresses.').nullable(),
  challenge_excluded_ip_ranges: schema.strings('Challenges are never validated at these addresses.').nullable(),
});

export const orderShape = {
  order_id: schema.string('ID of the order.'),
  status: schema.string('Status of the order.'),
  identifiers: schema.strings('The requested names.'),
  order_expiry: schema.string('When the order expires.'),
  cert_serial_number: schema.string('Serial number of its certificate.'),
  cert_expiry: schema.string('When the certificate expires.'),
};

export const accountResponse = returns.data({
  key_id: schema.string('ID of the account.'),
  status: schema.string('Status of the account.'),
  directory: schema.string('Its ACME directory.'),
  contacts: schema.strings('Its contact URLs.').nullable(),
  created_time: schema.string('When it was created.'),
  revoked_time: schema.string('When it was revoked or deactivated.'),
  eab: schema.object('Its external account binding; empty for none.', {
    eab_id: schema.string('ID of the EAB key.').optional(),
    key_type: schema.string('Always `hs`.').optional(),
    directory: schema.string('Directory of the key.').optional(),
    created_time: schema.string('When the key was created.').optional(),
  }),
  orders: schema.array('Its orders. Only a read returns them.', orderShape).optional(),
});
