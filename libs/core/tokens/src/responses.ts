import { returns, schema } from '@coffer/sdk';

const tokenShape = {
  id: schema.string('The token; empty in a lookup by accessor.'),
  accessor: schema.string('Its accessor; empty for a batch token.'),
  type: schema.string('`service` or `batch`.'),
  client_name: schema.string('Name of the client. Only with the header `X-Coffer-Details: true`.').optional(),
  display_name: schema.string('Name of its holder.'),
  entity_id: schema.string('ID of its entity; empty for none.'),
  path: schema.string('The path that created it.'),
  role: schema.string('The token role that created it.').optional(),
  namespace_path: schema.string('Its namespace; absent for the root namespace.').optional(),
  policies: schema.strings('Policies of the token itself.'),
  identity_policies: schema.strings('Policies of its entity and groups.').optional(),
  external_namespace_policies: schema
    .record('Policies in other namespaces, by namespace ID.', schema.strings())
    .optional(),
  meta: schema.keyValues('Its metadata.').nullable(),
  creation_time: schema.int('Unix time of its creation.'),
  issue_time: schema.string('The same in RFC 3339.'),
  creation_ttl: schema.int('Its initial TTL in seconds.'),
  ttl: schema.int('Seconds left; 0 if it does not expire.'),
  expire_time: schema.string('When it expires (RFC 3339).').nullable(),
  explicit_max_ttl: schema.int('Hard limit on its lifetime in seconds; 0 for none.'),
  period: schema.int('Period of a periodic token, in seconds.').optional(),
  renewable: schema.bool('Whether it can be renewed.'),
  last_renewal: schema.string('When it was last renewed (RFC 3339).').optional(),
  last_renewal_time: schema.int('The same as Unix time.').optional(),
  num_uses: schema.int('Uses left; 0 for unlimited.'),
  orphan: schema.bool('Whether it has no parent.'),
  bound_cidrs: schema.strings('Addresses from which it may be used.').optional(),
};

export const lookupResponse = returns.data(tokenShape);

export const accessorLookupResponse = returns.data({
  ...tokenShape,
  last_used_time: schema.string('When it was last used (RFC 3339).').nullable(),
});

export const roleResponse = returns.data({
  name: schema.string('Name of the role.'),
  allowed_policies: schema.strings('Policies that its tokens may have.'),
  disallowed_policies: schema.strings('Policies that they may not have.'),
  allowed_policies_glob: schema.strings('Patterns of allowed policies.'),
  disallowed_policies_glob: schema.strings('Patterns of disallowed policies.'),
  allowed_entity_aliases: schema.strings('Entity aliases that a request may name.').nullable(),
  orphan: schema.bool('Whether its tokens have no parent.'),
  renewable: schema.bool('Whether they can be renewed.'),
  path_suffix: schema.string('Suffix of their path.'),
  temporary_access_group: schema.string('The group whose members get temporary access by it.').optional(),
  token_ttl: schema.int('Their default TTL, in seconds.').optional(),
  token_max_ttl: schema.int('Their maximum TTL, in seconds.').optional(),
  token_explicit_max_ttl: schema.int('Hard limit on their lifetime, in seconds.'),
  token_period: schema.int('Their period in seconds; 0 for none.'),
  token_type: schema.string('Their type.'),
  token_no_default_policy: schema.bool('Whether they lack the `default` policy.'),
  token_bound_cidrs: schema.strings('Addresses from which they may be used.').optional(),
  token_num_uses: schema.int('How often they may be used.').optional(),
  period: schema.int('Deprecated: see `token_period`.'),
  explicit_max_ttl: schema.int('Deprecated: see `token_explicit_max_ttl`.'),
  bound_cidrs: schema.strings('Deprecated: see `token_bound_cidrs`.').optional(),
});

export const temporaryTokenShape = {
  entity_id: schema.string('ID of its entity.'),
  client_name: schema.string('Name of its requester, for display.'),
  reason: schema.string("The requester's reason."),
  approved_by: schema.strings('Names of the approvers; empty for emergency access.'),
  issue_time: schema.string('When it was issued (RFC 3339).'),
  expire_time: schema.string('When it expires, or the login that requested it if that is earlier (RFC 3339).'),
  valid: schema.bool('False once it has ended, while its leases may still be valid.'),
};

export const batchKeysResponse = returns.data({
  version: schema.int('Version of the key for new batch tokens.'),
  keys: schema.array('The keys whose tokens are accepted.', {
    version: schema.int('Version of the key.'),
    creation_time: schema.string('When it was created (RFC 3339).').nullable(),
    rotation_time: schema.string('When it was replaced (RFC 3339).').nullable(),
  }),
});
