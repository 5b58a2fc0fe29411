import type { HttpAnswer } from '@coffer/http-client';
import type { Clock, Log } from '@coffer/kernel';
import { mountScope } from '@coffer/sdk';
import { ApiServers } from './api-server.ts';
import type { ApiRequest } from './api-server.ts';

/** Far more than a Secret in base64, or a page of a list. */
const RESPONSE_BYTES_MAX = 64 << 20;

/** Kubernetes replaces the token and the CA while a node runs, so both are read for each request. */
export interface NodeAccess {
  /** Of the API server, e.g. `https://10.0.0.1:443`. */
  readonly url: string;
  /** Of a service account. Secret. */
  readonly token: () => string;
  /** In PEM; '' for the system's CAs. */
  readonly caPem: () => string;
}

/** The node's own connection to its API server, for storage and service registration. */
export class NodeConnection {
  readonly #access: NodeAccess;
  readonly #servers: ApiServers;
  readonly #log: Log;
  #caPem = '';

  constructor(access: NodeAccess, timeoutMs: number, clock: Clock, log: Log) {
    this.#access = access;
    this.#servers = new ApiServers(clock, { timeoutMs, answerBytesMax: RESPONSE_BYTES_MAX });
    this.#log = log;
  }

  /** As `ApiServer.send`. @throws also what reading the token throws */
  async send(request: Omit<ApiRequest, 'token'>): Promise<HttpAnswer> {
    const { url, token } = this.#access;
    const server = this.#servers.at(url, this.#currentCa());
    // The connection must not count against the limit of a mount whose request happened to open it.
    return mountScope.run(undefined, () => server.send({ ...request, token: token() }));
  }

  close(): void {
    this.#servers.close();
  }

  #currentCa(): string {
    try {
      this.#caPem = this.#access.caPem();
    } catch (error) {
      this.#log.warn('the CA file of Kubernetes cannot be read: the previous one stays in use', { error });
    }
    return this.#caPem;
  }
}
