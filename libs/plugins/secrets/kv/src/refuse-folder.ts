import { badRequest } from '@coffer/sdk';

/** Writes need a path that names a key. @throws RequestError */
export function refuseFolder(path: string): void {
  if (path === '') throw badRequest('missing path');
  if (path.endsWith('/')) throw badRequest("cannot write to a path ending in '/'");
}
