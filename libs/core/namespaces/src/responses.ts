import { returns, schema } from '@coffer/sdk';

const namespaceShape = {
  id: schema.string('ID of the namespace.'),
  uuid: schema.string('Its UUID.'),
  path: schema.string('Its full path, with a trailing slash.'),
  custom_metadata: schema.keyValues('Its custom metadata.'),
  locked: schema.bool('Whether its API is locked.'),
  tainted: schema.bool('Whether it is being deleted.'),
  deletion_error: schema.string('Why its deletion failed.').optional(),
};

export const namespaceResponse = returns.data(namespaceShape);

export const listedShape = {
  ...namespaceShape,
  has_children: schema.bool('With `detailed`: whether it has child namespaces.').optional(),
};

export const namespacesResponse = returns.keyInfo(listedShape);

export const deletionResponse = returns.data(
  {
    status: schema.string('State of the deletion.'),
  },
  { optional: true },
);

export const lockResponse = returns.data({
  unlock_key: schema.string('The key that unlocks the namespace.'),
});
