import { StorageError } from '@coffer/storage';

/** The error for bytes of the disk that cannot be read. @param what names the thing, e.g. `log entry` */
export const corrupt = (what: string) => (): StorageError => new StorageError('corrupt', `damaged ${what}`);
