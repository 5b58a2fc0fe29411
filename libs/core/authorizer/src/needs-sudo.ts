import type { Operation, PathDeclaration } from '@coffer/sdk';

/** Whether an operation on a path takes `sudo` beside the capability for it. */
export function needsSudo(path: PathDeclaration<unknown>, operation: Operation): boolean {
  if (path.sudo === undefined || typeof path.sudo === 'boolean') return path.sudo ?? false;
  return path.sudo.includes(operation) || (operation === 'create' && path.sudo.includes('update'));
}
