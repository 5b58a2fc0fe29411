import type { LookupAddress } from 'node:dns';

type Resolve = (host: string, signal: AbortSignal) => Promise<readonly LookupAddress[]>;

/** Name servers, and forwarders before them, take so many hundred questions at a time from a machine. */
const PLACES = 32;

/** The names that one mount looks up: so many at a time, each once. Others wait for a place. */
export class MountLookups {
  readonly #resolve: Resolve;
  readonly #asked = new Map<string, Promise<readonly LookupAddress[]>>();
  readonly #waiting = new Set<() => void>();
  #free = PLACES;

  constructor(resolve: Resolve) {
    this.#resolve = resolve;
  }

  /** @throws what looking it up throws; Error `EAI_AGAIN` where the signal is aborted before there is a place */
  find(host: string, signal: AbortSignal): Promise<readonly LookupAddress[]> {
    const asked = this.#asked.get(host) ?? this.#ask(host, signal).finally(() => this.#asked.delete(host));
    this.#asked.set(host, asked);
    return asked;
  }

  async #ask(host: string, signal: AbortSignal): Promise<readonly LookupAddress[]> {
    if (this.#free > 0) this.#free--;
    else await this.#place(host, signal);
    try {
      return await this.#resolve(host, signal);
    } finally {
      const [next] = this.#waiting;
      // The place is handed over: nobody who comes now takes it.
      if (next) next();
      else this.#free++;
    }
  }

  #place(host: string, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.#waiting.delete(go);
        signal.removeEventListener('abort', giveUp);
      };
      const go = (): void => {
        end();
        resolve();
      };
      const giveUp = (): void => {
        end();
        const text = `EAI_AGAIN ${host}: too many DNS lookups of this mount are pending; check the DNS servers`;
        reject(Object.assign(new Error(text), { code: 'EAI_AGAIN' }));
      };
      this.#waiting.add(go);
      signal.addEventListener('abort', giveUp, { once: true });
    });
  }
}
