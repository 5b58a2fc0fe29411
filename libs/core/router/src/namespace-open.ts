import type { NamespaceTree } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';

/** False for a namespace that is locked, being deleted or gone. @throws StorageError */
export async function isNamespaceOpen(
  tree: Pick<NamespaceTree, 'refuseClosed'>,
  namespace: NamespaceRef,
): Promise<boolean> {
  try {
    await tree.refuseClosed({ namespace, path: '' });
    return true;
  } catch (error) {
    if (error instanceof RequestError && ['locked', 'no-route'].includes(error.code)) return false;
    throw error;
  }
}
