import { keyPages } from '@coffer/core-records';
import { SerialQueue, loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { ParsingBackend } from '@coffer/storage';
import { CLIENTS, parseClient } from './client-records.ts';
import type { ClientRecord } from './client-records.ts';

/** Clients that reports cannot tell apart: of one namespace and kind, seen in the same months by the same mounts. */
export interface Cohort extends Pick<ClientRecord, 'kind' | 'namespaceId'> {
  readonly months: readonly { readonly month: string; readonly mount: string }[];
  clients: number;
}

const PAGE = 256;
/** A census that took this long, in milliseconds, is told again for a while. */
const LONG_MS = 100;
/** With fewer clients, only a stall of the process makes a count slow. */
const CACHED_CLIENTS_MIN = 1000;
/** So that counting takes one part in so many of the time. */
const REST_SHARE = 20;

/** All clients, in the order of their ids; read beside requests. */
export async function* allClients(backend: Pick<ParsingBackend, 'keys' | 'get'>): AsyncGenerator<ClientRecord> {
  for await (const keys of keyPages(backend, CLIENTS, PAGE))
    for (const key of keys) {
      await loopShare();
      const bytes = await backend.get(key);
      if (bytes) yield parseClient(bytes);
    }
}

/** Counts all clients, as often as that is cheap. */
export class Census {
  readonly #backend: ParsingBackend;
  readonly #clock: Clock;
  readonly #turns = new SerialQueue();
  #last: readonly Cohort[] = [];
  #freshUntilMs = 0;

  constructor(backend: ParsingBackend, clock: Clock) {
    this.#backend = backend;
    this.#clock = clock;
  }

  /** @throws StorageError */
  cohorts(): Promise<readonly Cohort[]> {
    return this.#turns.take(async () => {
      const begunMs = this.#clock.monotonicMs();
      if (begunMs < this.#freshUntilMs) return this.#last;
      const cohorts = await this.#count();
      const endMs = this.#clock.monotonicMs();
      const tookMs = endMs - begunMs;
      const total = cohorts.reduce((sum, { clients }) => sum + clients, 0);
      if (tookMs >= LONG_MS && total >= CACHED_CLIENTS_MIN)
        [this.#last, this.#freshUntilMs] = [cohorts, endMs + tookMs * REST_SHARE];
      return cohorts;
    });
  }

  async #count(): Promise<readonly Cohort[]> {
    const cohorts = new Map<string, Cohort>();
    for await (const { kind, namespaceId, months } of allClients(this.#backend)) {
      const seen = months.map(({ month, mount }) => ({ month, mount }));
      const name = JSON.stringify([kind, namespaceId, ...seen.flatMap(({ month, mount }) => [month, mount])]);
      const cohort = cohorts.get(name);
      if (cohort) cohort.clients++;
      else cohorts.set(name, { kind, namespaceId, months: seen, clients: 1 });
    }
    return [...cohorts.values()];
  }
}
