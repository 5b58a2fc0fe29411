import { StorageError } from '@coffer/storage';

const CODES: ReadonlySet<StorageError['code']> = new Set(['not-active', 'epoch-lost', 'no-leader', 'in-doubt']);

/** Whether a write failed since another node may lead by now. */
export const isLeadLost = (error: unknown): error is StorageError =>
  error instanceof StorageError && CODES.has(error.code);
