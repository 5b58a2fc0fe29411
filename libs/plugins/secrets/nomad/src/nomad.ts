import { LeaseServers, badRequest } from '@coffer/sdk';
import type { MountContext, ServerRoute } from '@coffer/sdk';
import { NOT_CONFIGURED, access } from './access.ts';
import type { Access } from './access.ts';
import { NomadApi } from './nomad-api.ts';

/** One mount, with its client. */
export class Nomad {
  readonly mount: MountContext;
  readonly servers: LeaseServers<Access>;
  #open: { readonly config: string; readonly api: NomadApi } | undefined;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.servers = new LeaseServers(mount, {
      configured: async (view) => access.get(view),
      serverOf: ({ address }) => address,
      notConfigured: () => badRequest(NOT_CONFIGURED),
    });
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

  /** Lends the client of the current or a former configuration. @throws RequestError */
  async through<T>({ config, isFormer }: ServerRoute<Access>, work: (api: NomadApi) => Promise<T>): Promise<T> {
    if (!isFormer) return work(await this.api());
    const api = new NomadApi(config);
    return work(api).finally(() => api.close());
  }

  /** Ends the connections. */
  close(): void {
    this.#open?.api.close();
    this.#open = undefined;
  }
}
