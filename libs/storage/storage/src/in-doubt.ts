import { StorageError } from './backend.ts';

/** Does a write; tells whether its outcome is open. @throws what it throws otherwise: nothing has changed then */
export async function isInDoubt(write: () => Promise<void>): Promise<boolean> {
  try {
    await write();
    return false;
  } catch (error) {
    if (error instanceof StorageError && error.code === 'in-doubt') return true;
    throw error;
  }
}
