import { field } from '@coffer/sdk';

const noEffect = 'managed keys are not supported';

/** Fields of Vault Enterprise's managed keys. */
export const managedKeyFields = {
  managed_key_name: field.string('Name of a managed key.', { noEffect, secret: false }),
  managed_key_id: field.string('ID of a managed key.', { noEffect, secret: false }),
};
