import { ApiClient, ApiError } from '@coffer/api-client';
import type { AgentWorld } from '../world.ts';

/** A secret as a client names it. */
export interface SecretPlace {
  /** Tells apart the versions of a secret, too: a policy may allow one and deny another. */
  readonly key: string;
  /** The header, as it was sent. */
  readonly namespace: string;
  readonly path: string;
  readonly url: string;
  /** The path with its namespace, and a slash before each name. */
  readonly fullPath: string;
}

interface Reader {
  readonly accessor: string;
  /** When the token expires unless it is renewed, in milliseconds of the monotonic clock. */
  readonly endMs: number;
  /** False of a token whose uses the server counts, or that may not look itself up. */
  readonly isEligible: boolean;
  /** What the server has let it read, by key, with the digest of the response. */
  readonly places: Map<string, { readonly place: SecretPlace; readonly digest: string }>;
}

const READERS_MAX = 10_000;

/** The capabilities of a token, for each of some paths. @throws ApiError, ConnectionError */
export async function capabilitiesOf(
  client: ApiClient,
  paths: readonly string[],
): Promise<(path: string, wanted: string) => boolean> {
  const answer = await client.send({ method: 'POST', path: 'sys/capabilities-self', body: { paths } });
  return (path, wanted) => {
    const found = answer?.data?.[path];
    return Array.isArray(found) && (found.includes(wanted) || found.includes('root'));
  };
}

const headerOf = (namespace: string): Readonly<Record<string, string>> => ({ 'X-Vault-Namespace': namespace });

/** Which token may get which cached secret: only one that the server has given it, and only while it still would. */
export class StaticReaders {
  readonly #world: AgentWorld;
  readonly #readers = new Map<string, Reader>();
  /** Counts evictions, so that a response from before one grants nothing. */
  #evictions = 0;

  constructor(world: AgentWorld) {
    this.#world = world;
  }

  /** The digest of what the server last gave a token; undefined if the token has no access. */
  digestFor(token: string, key: string): string | undefined {
    return this.#live(token)?.places.get(key)?.digest;
  }

  tokens(): readonly string[] {
    return [...this.#readers.keys()];
  }

  placesOf(token: string): readonly SecretPlace[] {
    return [...(this.#live(token)?.places.values() ?? [])].map(({ place }) => place);
  }

  /** The keys that some token may read. */
  keys(): ReadonlySet<string> {
    return new Set([...this.#readers.values()].flatMap(({ places }) => [...places.keys()]));
  }

  /**
   * Called before a token's request goes to the server.
   *
   * @returns what records that the server has allowed it; that throws ConnectionError and ApiError
   */
  expect(token: string, place: SecretPlace): (digest: string) => Promise<void> {
    const evictions = this.#evictions;
    return async (digest) => {
      const reader = this.#live(token) ?? (await this.#lookUp(token, place.namespace));
      if (!reader || evictions !== this.#evictions) return;
      const known = this.#live(token) ?? reader;
      this.#readers.set(token, known);
      if (known.isEligible) known.places.set(place.key, { place, digest });
    };
  }

  /** Forgets the tokens that are meant: their next reads go to the server. */
  evict(isMeant: (token: string, accessor: string) => boolean): void {
    this.#evictions++;
    for (const [token, { accessor }] of this.#readers) if (isMeant(token, accessor)) this.#readers.delete(token);
  }

  /** The server has denied a token the secret of this key, or anything at all. */
  deny(token: string, key?: string): void {
    const places = this.#readers.get(token)?.places;
    if (key === undefined) places?.clear();
    else places?.delete(key);
  }

  /** Forgets the tokens that have expired, or have no access left. */
  prune(): void {
    for (const token of this.tokens()) {
      const reader = this.#live(token);
      // Each lookup would cost a token with limited uses another one.
      if (reader?.places.size === 0 && (reader.isEligible || reader.endMs === Number.POSITIVE_INFINITY))
        this.#readers.delete(token);
    }
  }

  #live(token: string): Reader | undefined {
    const reader = this.#readers.get(token);
    if (!reader || this.#world.clock.monotonicMs() < reader.endMs) return reader;
    this.#readers.delete(token);
    return undefined;
  }

  async #lookUp(token: string, namespace: string): Promise<Reader | undefined> {
    if (this.#readers.size >= READERS_MAX) return undefined;
    const askedMs = this.#world.clock.monotonicMs();
    try {
      const request = { method: 'GET', path: 'auth/token/lookup-self', headers: headerOf(namespace) } as const;
      const {
        accessor,
        ttl,
        expire_time: expires,
        num_uses: uses,
      } = (await this.#client(token).send(request))?.data ?? {};
      return {
        accessor: typeof accessor === 'string' ? accessor : '',
        // The server rounds the ttl to whole seconds.
        endMs: expires ? askedMs + (Number(ttl) - 1) * 1000 : Number.POSITIVE_INFINITY,
        isEligible: uses === 0,
        places: new Map(),
      };
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      return { accessor: '', endMs: Number.POSITIVE_INFINITY, isEligible: false, places: new Map() };
    }
  }

  #client(token: string): ApiClient {
    return new ApiClient({ ...this.#world.settings, token, retriesMax: 0 });
  }
}
