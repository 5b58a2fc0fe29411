import { StorageError } from '@coffer/storage';

/** What callers get who still use a store after its end. */
export const closedError = (): StorageError => new StorageError('closed', 'storage is closed');
