import { returns, schema } from '@coffer/sdk';

export const roleIdResponse = returns.data({
  role_id: schema.string('The role ID.'),
});

const secretIdShape = {
  secret_id_accessor: schema.string('Accessor of the secret ID.'),
  secret_id_num_uses: schema.int('Uses left; 0 for unlimited.'),
  secret_id_ttl: schema.int('Its TTL in seconds; 0 for none.'),
};

export const newSecretIdResponse = returns.data({
  secret_id: schema.string('The secret ID. It is returned only once.'),
  ...secretIdShape,
});

export const lookupResponse = returns.data(
  {
    ...secretIdShape,
    metadata: schema.keyValues('Its metadata.').nullable(),
    cidr_list: schema.strings('Addresses from which it may be used.').nullable(),
    token_bound_cidrs: schema.strings('Addresses from which its tokens may be used.').nullable(),
    creation_time: schema.string('When it was created (RFC 3339).'),
    last_updated_time: schema.string('When it last changed (RFC 3339).'),
    expiration_time: schema.string('When it expires (RFC 3339).'),
  },
  { optional: true },
);
