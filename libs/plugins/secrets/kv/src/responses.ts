import { returns, schema } from '@coffer/sdk';

const versionStateShape = {
  created_time: schema.string('When the version was written (RFC 3339).'),
  deletion_time: schema.string('When the version was or will be deleted; empty for neither.'),
  destroyed: schema.bool('Whether its data is permanently removed.'),
};

const customMetadata = schema.keyValues('Custom metadata of the secret.').nullable();

const versionShape = {
  ...versionStateShape,
  custom_metadata: customMetadata,
  version: schema.int('Number of the version.'),
};

export const authorShape = {
  actor: schema.string('Display name of the token.'),
  client_name: schema.string('Name of the client. Only with the header `X-Coffer-Details: true`.').optional(),
  approved_by: schema.strings('Names of the approvers, if it needed approval. Only with that header.').optional(),
  reason: schema.string('The reason that they were given. Only with that header.').optional(),
  client_id: schema.string('ID of the client.').optional(),
  entity_id: schema.string('ID of its entity.').optional(),
  operation: schema.string('The operation that made the change.'),
};

const configShape = {
  cas_required: schema.bool('Whether writes require check-and-set.'),
  delete_version_after: schema.string('Age at which versions are deleted, as a duration; `0s` if not set.'),
  max_versions: schema.int('Number of versions to keep; 0 for the default.'),
  metadata_cas_required: schema.bool('Whether metadata writes require check-and-set.'),
};

const metadataShape = {
  ...configShape,
  created_time: schema.string('When the secret was created (RFC 3339).'),
  updated_time: schema.string('When it last changed (RFC 3339).'),
  current_metadata_version: schema.int('Version of the metadata, for `metadata_cas`.'),
  current_version: schema.int('Number of the latest version.'),
  oldest_version: schema.int('Number of the oldest version; 0 until one has been dropped.'),
  custom_metadata: customMetadata,
  last_updated_by: schema.object('Who last changed the secret.', authorShape).nullable(),
  versions: schema.record('The versions, by number.', {
    ...versionStateShape,
    created_by: schema.object('Who wrote the version.', authorShape).nullable(),
    deleted_by: schema.object('Who deleted it.', authorShape).nullable(),
  }),
};

export const entryResponse = returns.data(schema.map('The keys and values of the secret.'));

export const configResponse = returns.data(configShape);

export const versionResponse = returns.data(versionShape);

export const metadataResponse = returns.data(metadataShape);

export const secretResponse = returns.data({
  data: schema.map('The keys and values of the secret.').nullable(),
  metadata: schema.object('Metadata of the version.', versionShape),
});

export const subkeysResponse = returns.data({
  subkeys: schema.map('The keys of the secret, with `null` in place of each value.').nullable(),
  metadata: schema.object('Metadata of the version.', versionShape),
});

const scannedShape = {
  keys: schema.strings('Paths relative to the prefix; absent if there are none.').optional(),
};

export const scannedResponse = returns.data(scannedShape);

export const detailsResponse = returns.data({
  ...scannedShape,
  key_info: schema
    .record('Metadata by path; empty for folders and restricted secrets.', schema.partial(metadataShape))
    .optional(),
});
