import { ApiClient, ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { Value } from '@coffer/go-template';
import { Backoff, Semaphore } from '@coffer/kernel';
import type { TemplateSettings } from '../config/agent-config.ts';
import { isExpected } from '../expected-failure.ts';
import { pause } from '../pause.ts';
import type { AgentWorld } from '../world.ts';
import { keepLease } from './keep-lease.ts';
import { isCertificate, isSameRotation } from './lease-timing.ts';
import { MountLookups } from './mount-lookups.ts';
import { MissingSecret } from './query.ts';
import type { Found, Query } from './query.ts';

const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 60_000;
/** Each concurrent query needs a connection, whose TLS handshake costs as much as many requests. */
const CONCURRENT_QUERIES_MAX = 8;
/** A query that takes longer no longer counts towards that limit, so that a slow engine does not hold up the others. */
const PERMIT_MS_MAX = 250;

/** What the store tells of. */
export interface StoreEvents {
  /** A query has a value, the first or another one. */
  readonly changed: (key: string) => void;
  /** A request has ended, with or without a value. */
  readonly settled?: () => void;
  /** The server refused the token. */
  readonly refused: (token: string) => void;
  /** A query failed as often as the settings allow. */
  readonly gaveUp: (error: Error) => void;
}

/** One query, which is asked again when its answer is due. */
interface Watch {
  readonly query: Query;
  /** Undefined before the first answer. */
  found: Found | undefined;
  /** It may have changed since it was last asked for. */
  isStale: boolean;
  /** A request is in flight, and is no retry. */
  isFetching: boolean;
  /** It has a certificate without a lease, which is not due yet. */
  outlastsToken?: boolean;
  readonly stop: AbortController;
  /** Aborted where the answer is asked for anew before its time. */
  again: AbortController;
}

function wake(watch: Watch): void {
  watch.again.abort();
  watch.again = new AbortController();
}

/** The secrets that templates use. They are asked for while a template uses them, and their leases are renewed. */
export class SecretStore {
  readonly #world: AgentWorld;
  readonly #settings: TemplateSettings;
  readonly #events: StoreEvents;
  readonly #watches = new Map<string, Watch>();
  readonly #permits: Semaphore;
  /** Replaced as soon as no query is in flight, so that a later one sees a changed mount. */
  #mounts = new MountLookups();
  #client: ApiClient;

  constructor(world: AgentWorld, settings: TemplateSettings, events: StoreEvents) {
    this.#world = world;
    this.#settings = settings;
    this.#events = events;
    this.#client = new ApiClient(world.settings);
    this.#permits = new Semaphore({
      permits: CONCURRENT_QUERIES_MAX,
      lengthMax: Infinity,
      clock: world.clock,
      error: (failure) => new Error(`a wait without a limit has failed: ${failure}`),
    });
  }

  /** With another token secrets are asked for anew: leases end with the token that they belong to. */
  useToken(token: string): void {
    if (token === this.#client.settings.token) return;
    this.#client = new ApiClient({ ...this.#world.settings, token });
    for (const watch of this.#watches.values()) if (!watch.outlastsToken) wake(watch);
  }

  /** Reads anew what is stored at these paths, and the lists above them; without paths, all that is stored. */
  refresh(paths?: readonly string[]): void {
    for (const watch of this.#watches.values()) {
      const place = watch.query.place?.();
      if (place === undefined || paths?.every((path) => !`${path}/`.startsWith(`${place}/`))) continue;
      watch.isStale = true;
      if (!watch.found || watch.found.isStored) wake(watch);
    }
  }

  /** The value of a query; undefined where it is not there yet. It is asked for from now on. */
  look(query: Query): { readonly value: Value } | undefined {
    const known = this.#watches.get(query.key);
    if (known?.query.merge?.(query) === false) {
      known.found = undefined;
      wake(known);
    }
    if (known) return known.found && { value: known.found.value };
    const watch: Watch = {
      query,
      found: undefined,
      isStale: false,
      isFetching: false,
      stop: new AbortController(),
      again: new AbortController(),
    };
    this.#watches.set(query.key, watch);
    void this.#run(query, watch);
    return undefined;
  }

  /** Whether values are about to arrive. Retries and blocking queries do not count: they may never end. */
  get isFetching(): boolean {
    return [...this.#watches.values()].some(({ isFetching, query }) => isFetching && !query.needsNoToken);
  }

  /** Forgets all queries but those that are still used. */
  keepOnly(keys: ReadonlySet<string>): void {
    for (const [key, watch] of this.#watches) {
      if (keys.has(key)) continue;
      watch.stop.abort();
      this.#watches.delete(key);
    }
  }

  stop(): void {
    this.keepOnly(new Set());
  }

  async #run(query: Query, watch: Watch): Promise<void> {
    const { signal } = watch.stop;
    while (!signal.aborted) {
      watch.isFetching = true;
      const found = await this.#ask(query, watch);
      this.#settle(watch);
      if (!found || signal.aborted) continue;
      const { value } = watch.found && isSameRotation(watch.found.answer, found.answer) ? watch.found : found;
      const isSame = watch.found !== undefined && value === watch.found.value;
      watch.found = { ...found, value };
      if (!isSame) this.#events.changed(query.key);
      if (watch.isStale && found.isStored) continue;
      if (found.againMs === undefined) await this.#keep(found.answer, watch);
      else await this.#pause(found.againMs, watch);
    }
  }

  async #ask(query: Query, watch: Watch): Promise<Found | undefined> {
    const { log, random } = this.#world;
    const backoff = new Backoff(RETRY_MS_MIN, RETRY_MS_MAX, random);
    for (;;) {
      const release = await this.#permitFor(query);
      if (watch.stop.signal.aborted) {
        release();
        return undefined;
      }
      const client = this.#client;
      watch.isStale = false;
      try {
        const found = await query.ask(client, watch.stop.signal, this.#mounts).finally(release);
        // The lease of an answer to the former token ends with that.
        if (client === this.#client || query.needsNoToken) return found;
      } catch (error) {
        if (!isExpected(error) && !(error instanceof MissingSecret)) throw error;
        if (client !== this.#client || watch.stop.signal.aborted) continue;
        this.#settle(watch);
        const pauseMs = backoff.next();
        const [what = ''] = query.key.split(' {');
        log.warn('failed to fetch a secret; retrying', {
          query: what,
          error,
          pauseSeconds: pauseMs / 1000,
        });
        if (error instanceof ApiError && error.status === 403) this.#events.refused(client.settings.token ?? '');
        if (backoff.failures > this.#settings.retriesMax) this.#events.gaveUp(error);
        await this.#pause(pauseMs, watch);
      }
    }
  }

  /** Waits until a query may start. @returns the function to call when it has ended */
  async #permitFor(query: Query): Promise<() => void> {
    // Such a query needs no connection to the server, and may block for minutes.
    if (query.needsNoToken) return () => undefined;
    const release = await this.#permits.acquire(undefined);
    const cancel = this.#world.clock.after(PERMIT_MS_MAX, release);
    return () => {
      cancel();
      release();
    };
  }

  #settle(watch: Watch): void {
    watch.isFetching = false;
    if (!this.isFetching) this.#mounts = new MountLookups();
    this.#events.settled?.();
  }

  async #keep(answer: ApiResponse, watch: Watch): Promise<void> {
    const { lease_id, data } = answer;
    watch.outlastsToken = !lease_id && !watch.found?.isStored && isCertificate(data);
    await keepLease(answer, this.#settings, this.#world, {
      client: () => this.#client,
      pause: (delayMs) => this.#pause(delayMs, watch),
    });
    watch.outlastsToken = false;
  }

  /** @returns false where the pause was cut short */
  #pause(delayMs: number, watch: Watch): Promise<boolean> {
    return pause(this.#world.clock, delayMs, AbortSignal.any([watch.stop.signal, watch.again.signal]));
  }
}
