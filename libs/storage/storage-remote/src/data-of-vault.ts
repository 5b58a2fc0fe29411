import { StorageError } from '@coffer/storage';

/** A cluster would begin empty beside that data, and look as if all was lost. */
export const dataOfVaultError = (kind: string): StorageError =>
  new StorageError(
    'conflict',
    `${kind} holds data of Vault there (core/keyring), which has a different format. ` +
      'Use another path or table, and migrate the data with "operator import"',
  );
