import { differing, displayKey } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { ApiError } from '../api/api-error.ts';
import { projectOf } from './environments.ts';

/** As in `coffer kv export`. */
const SECRETS_MAX = 1000;

/** A mount, by the paths within it. Both functions throw `ApiError`. */
export interface FolderSource {
  /** All names in a folder. Those of folders end with a slash. */
  readonly list: (folder: string) => Promise<readonly string[]>;
  /** Undefined for a deleted secret. */
  readonly read: (path: string) => Promise<Values | undefined>;
}

export interface FolderValues {
  readonly values: Values;
  readonly warnings: readonly string[];
}

/** The secrets below a folder, in the order of their paths. @param folder with its slash @throws ApiError */
export async function secretsBelow({ list }: FolderSource, folder: string): Promise<readonly string[]> {
  const paths: string[] = [];
  const folders = [folder];
  for (const each of folders) {
    for (const name of await list(each)) (name.endsWith('/') ? folders : paths).push(each + name);
    if (paths.length > SECRETS_MAX)
      throw new ApiError(400, `${folder} has more than ${String(SECRETS_MAX)} secrets. Export a folder within it`);
  }
  // The keys of several environments would replace each other.
  const project = paths.map((path) => projectOf(path.slice(folder.length))).find((found) => found !== undefined);
  if (project !== undefined && projectOf(folder) === undefined)
    throw new ApiError(400, `${folder + project} contains environments. Export one of them`);
  return paths.sort();
}

/** The keys of several secrets as one. As in `coffer run`, a later secret wins. @throws ApiError */
export async function mergedSecrets({ read }: FolderSource, paths: readonly string[]): Promise<FolderValues> {
  const found = new Map<string, { readonly value: unknown; readonly path: string }>();
  const warnings: string[] = [];
  for (const path of paths) {
    const values = await read(path);
    if (!values) warnings.push(`${path} is deleted, and is left out.`);
    for (const [key, value] of Object.entries(values ?? {})) {
      const earlier = found.get(key);
      if (earlier && differing({ value: earlier.value }, { value }).length > 0)
        warnings.push(
          `${displayKey(key)} differs in ${earlier.path} and ${path}. The export has the value of ${path}.`,
        );
      found.set(key, { value, path });
    }
  }
  if (found.size === 0) throw new ApiError(400, 'There are no keys to export');
  return { values: Object.fromEntries([...found].map(([key, { value }]) => [key, value])), warnings };
}
