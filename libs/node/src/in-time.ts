import type { Clock } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';

/** What comes of something, if that is soon. @throws StorageError `deadline` after `withinMs` */
export function inTime<T>(work: Promise<T>, withinMs: number, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(withinMs, () => reject(new StorageError('deadline', 'the storage operation timed out')));
    work.finally(cancel).then(resolve, reject);
  });
}
