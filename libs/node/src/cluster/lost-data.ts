import { KEYRING_KEY } from '@coffer/barrier';
import type { Backend } from '@coffer/storage';

/** Whether the storage of an initialized cluster has lost its keyring, and with it all data. @throws StorageError */
export async function hasLostData(backend: Pick<Backend, 'get'>): Promise<boolean> {
  const keyring = await backend.get(KEYRING_KEY);
  return keyring === undefined;
}
