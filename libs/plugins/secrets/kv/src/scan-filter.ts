import type { RequestContext } from '@coffer/sdk';
import { RequestError } from '@coffer/sdk';

/**
 * Whether a scan may return a name: no policy denies the secret's path, nor the listing of a folder between it and the
 * scanned one.
 *
 * @param folders the scanned folder below the mount, as each route that shows its secrets has it: `metadata/app/`
 * @throws RequestError `permission-denied` if the list of that folder is restricted
 */
export function notDenied({ caller }: RequestContext, ...folders: readonly string[]): (name: string) => boolean {
  const isDenied = (name: string, operation: 'read' | 'list'): boolean =>
    folders.some((folder) => caller?.isDenied?.(folder + name, operation));
  if (isDenied('', 'list')) throw new RequestError('permission-denied');
  // Names come in order, so that many in a row share their folders.
  let allowedFolder = '';
  return (name) => {
    for (let slash = name.indexOf('/'); slash !== -1; slash = name.indexOf('/', slash + 1)) {
      const folder = name.slice(0, slash + 1);
      if (allowedFolder.startsWith(folder)) continue;
      if (isDenied(folder, 'list')) return false;
      allowedFolder = folder;
    }
    return !isDenied(name, 'read');
  };
}
