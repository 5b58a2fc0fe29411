import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import {
  KeptAnswer,
  discoverIssuer,
  fixedKeys,
  joinedKeys,
  keyMemory,
  publicKeyOf,
  remoteKeys,
} from '@coffer/jwt-keys';
import type { IssuerMetadata, KeySource } from '@coffer/jwt-keys';
import type { Config, KeySetPlace } from './config.ts';

/** The issuer of a configuration: its keys, and what an OpenID provider says of itself. */
export class Issuer {
  readonly keys: KeySource;
  /** Of the provider's endpoints. */
  readonly client: HttpClient;
  readonly #metadata: KeptAnswer<IssuerMetadata>;
  readonly #config: Config;
  readonly #mount: MountContext;
  readonly #isStored: boolean;
  readonly #clients: HttpClient[] = [];
  readonly #sources: KeySource[] = [];

  /** @param isStored whether the configuration is: then the next active node knows the keys, too */
  constructor(config: Config, mount: MountContext, isStored: boolean) {
    this.#isStored = isStored;
    this.#config = config;
    this.#mount = mount;
    this.client = this.#clientFor(config.discoveryCaPem);
    this.#metadata = new KeptAnswer({
      clock: mount.clock,
      ask: () => discoverIssuer(config.discoveryUrl, this.client),
      failed: (error) => {
        mount.log.warn('OIDC discovery failed; the cached provider metadata stays in use', { error });
      },
    });
    this.keys = this.#makeKeys();
  }

  /** @throws RequestError `outside-failed` where the provider does not answer */
  async metadata(): Promise<IssuerMetadata> {
    return this.#metadata.get();
  }

  /** Fetches all that logins need. @throws RequestError `outside-failed` */
  async tryOut(): Promise<void> {
    if (this.#config.discoveryUrl !== '') await this.metadata();
    // Each of several key sets: together they serve where one of them is away.
    await Promise.all(this.#sources.map(async (source) => source.keys()));
  }

  /** What `tryOut` complains about, if anything. */
  async failure(): Promise<string | undefined> {
    try {
      await this.tryOut();
      return undefined;
    } catch (error) {
      if (error instanceof RequestError) return error.message;
      throw error;
    }
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  #makeKeys(): KeySource {
    const { discoveryUrl, keySets, publicKeys } = this.#config;
    if (publicKeys.length > 0) return fixedKeys(publicKeys.map(publicKeyOf));
    if (discoveryUrl === '') return joinedKeys(keySets.map((place, at) => this.#keysAt(place, at)));
    return this.#remoteKeys(async () => (await this.metadata()).keysUrl, this.client, 0);
  }

  #keysAt({ url, caPem }: KeySetPlace, at: number): KeySource {
    return this.#remoteKeys(() => url, this.#clientFor(caPem), at);
  }

  #remoteKeys(url: () => string | Promise<string>, client: HttpClient, at: number): KeySource {
    const { clock, log } = this.#mount;
    const memory = this.#isStored ? { memory: keyMemory(this.#mount, this.#config.revision, at) } : {};
    const source = remoteKeys({ url, client, clock, log, ...memory });
    this.#sources.push(source);
    return source;
  }

  #clientFor(caPem: string): HttpClient {
    const client = httpClient({ caPem, serverNames: this.#config.serverNames });
    this.#clients.push(client);
    return client;
  }
}
