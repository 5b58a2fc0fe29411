import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { KeyedLock, LeaseServers, badRequest } from '@coffer/sdk';
import type { MountContext, RequestError } from '@coffer/sdk';
import { Broker } from './broker.ts';
import { connections } from './connection.ts';
import type { Connection } from './connection.ts';

const notConfigured = (): RequestError => badRequest('no connection is configured: write config/connection first');

/** One mount. */
export class Rabbitmq {
  readonly mount: MountContext;
  readonly servers: LeaseServers<Connection>;
  readonly http: HttpClient = httpClient();
  /** By names of users: a template may make the same one for two requests. */
  readonly userLocks = new KeyedLock();

  constructor(mount: MountContext) {
    this.mount = mount;
    this.servers = new LeaseServers(mount, {
      configured: async (view) => connections.get(view),
      serverOf: ({ uri }) => uri,
      notConfigured,
    });
  }

  /** @throws RequestError where none is configured */
  async connection(): Promise<Connection> {
    const found = await connections.get(this.mount.view);
    if (!found) throw notConfigured();
    return found;
  }

  /** @throws RequestError where none is configured */
  async broker(): Promise<Broker> {
    return new Broker(await this.connection(), this.http);
  }
}
