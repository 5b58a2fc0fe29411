import { findMount } from '@coffer/api-client';
import type { ApiClient, FoundMount } from '@coffer/api-client';

/** Lets the secrets of one folder share the lookup of their mount. A mount can change, so use it only briefly. */
export class MountLookups {
  readonly #byFolder = new Map<string, FoundMount>();

  /** As `findMount`. A failure is not remembered. @throws ApiError, ConnectionError */
  async find(client: ApiClient, path: string): Promise<FoundMount> {
    const folder = path.slice(0, path.lastIndexOf('/') + 1);
    const found = this.#byFolder.get(folder) ?? (await findMount(client, path));
    // A folder above the mounts, such as `team/`, may have others.
    if (found.mount !== '' && folder.startsWith(found.mount)) this.#byFolder.set(folder, found);
    return found;
  }
}
