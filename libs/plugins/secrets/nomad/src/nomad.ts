import { badRequest } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { NOT_CONFIGURED, access } from './access.ts';
import { NomadApi } from './nomad-api.ts';

/** One mount, with its client. */
export class Nomad {
  readonly mount: MountContext;
  #open: { readonly config: string; readonly api: NomadApi } | undefined;

  constructor(mount: MountContext) {
    this.mount = mount;
  }

  /** @throws RequestError where none is configured */
  async api(): Promise<NomadApi> {
    const found = await access.get(this.mount.view);
    if (!found) throw badRequest(NOT_CONFIGURED);
    const config = JSON.stringify(found);
    if (this.#open?.config !== config) {
      this.close();
      this.#open = { config, api: new NomadApi(found) };
    }
    return this.#open.api;
  }

  /** Ends the connections. */
  close(): void {
    this.#open?.api.close();
    this.#open = undefined;
  }
}
