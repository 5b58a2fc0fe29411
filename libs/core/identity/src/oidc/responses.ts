import { returns, schema } from '@coffer/sdk';

export const keyResponse = returns.data({
  algorithm: schema.string('Signing algorithm.'),
  allowed_client_ids: schema.strings('Clients that may use the key.'),
  rotation_period: schema.int('Seconds between rotations.'),
  verification_ttl: schema.int('Seconds for which a rotated key is still published.'),
});

export const clientShape = {
  client_id: schema.string('ID of the client.'),
  client_type: schema.string('`confidential` or `public`.'),
  key: schema.string('Name of its signing key.'),
  assignments: schema.strings('Assignments whose members may sign in.'),
  redirect_uris: schema.strings('Allowed redirect URIs.'),
  id_token_ttl: schema.int('TTL of ID tokens, in seconds.'),
  access_token_ttl: schema.int('TTL of access tokens, in seconds.'),
};

export const clientResponse = returns.data({
  ...clientShape,
  client_secret: schema.string('Secret of a confidential client.').optional(),
});

export const providerShape = {
  issuer: schema.string('The issuer URL.'),
  allowed_client_ids: schema.strings('Clients that may use the provider.'),
  scopes_supported: schema.strings('Scopes that they may request.'),
};

export const providersResponse = returns.keyInfo(providerShape);

export const assignmentResponse = returns.data({
  entity_ids: schema.strings('The assigned entities.'),
  group_ids: schema.strings('The assigned groups.'),
});

export const scopeResponse = returns.data({
  template: schema.string('Template of its claims.'),
  description: schema.string('Its description.'),
});
