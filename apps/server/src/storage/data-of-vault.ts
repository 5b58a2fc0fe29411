import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { StorageError } from '@coffer/storage';
import { VERSION_FILE } from './version-guard.ts';

/** What Vault and OpenBao leave in the folders of `storage "raft"` and `storage "file"`. */
const SIGNS = ['vault.db', 'core/_keyring'];

/**
 * Refuses a folder that only Vault has used. A node would begin empty beside the data, and scripts that initialise
 * such nodes write the new unseal keys over the old ones.
 *
 * @throws StorageError `disk`
 */
export function refuseDataOfVault(folder: string): void {
  const sign = SIGNS.find((name) => existsSync(join(folder, name)));
  if (sign === undefined || existsSync(join(folder, VERSION_FILE))) return;
  throw new StorageError(
    'disk',
    `${folder} holds data of Vault or OpenBao (${sign}), which has a different format. ` +
      'Start with an empty directory, and migrate the data with "operator import"',
  );
}
