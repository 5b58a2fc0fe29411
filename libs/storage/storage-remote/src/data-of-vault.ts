import { StorageError } from '@coffer/storage';

/** A cluster would begin empty beside that data, and look as if all was lost. */
export const dataOfVaultError = (kind: string): StorageError =>
  new StorageError(
    'conflict',
    `${kind} holds data of Vault there (core/keyring), which has another form. ` +
      'Name another path or table, and take the data over with "operator import"',
  );
