import { isDeepStrictEqual } from 'node:util';

/** Keeps a client, with its connections and tokens, for as long as its settings stay the same. */
export class ClientCache<T extends { close(): void }> {
  #held: { readonly settings: unknown; readonly client: T } | undefined;

  get(settings: unknown, open: () => T): T {
    if (this.#held && isDeepStrictEqual(this.#held.settings, settings)) return this.#held.client;
    const client = open();
    // Requests may still use the former client. Its idle connections close by themselves.
    this.#held = { settings, client };
    return client;
  }

  close(): void {
    this.#held?.client.close();
    this.#held = undefined;
  }
}
