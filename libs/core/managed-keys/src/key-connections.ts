import type { CancelTimer } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { ConfiguredKey, ProviderPublicKey, SigningHost, SigningService } from '@coffer/sdk';
import type { KeyRecord } from './records.ts';

/** This also ends the connections of keys that were changed or deleted. */
const IDLE_MS = 600_000;
const CONNECTIONS_MAX = 256;

export interface Connection {
  readonly configured: ConfiguredKey;
  readonly service: SigningService;
  /** A cloud may not show a key right after creating it. */
  generated?: ProviderPublicKey;
}

interface Entry extends Connection {
  users: number;
  cancelIdle?: CancelTimer;
}

/** The open services of a node, by the revision of their key. None is closed while in use, except by sealing. */
export class KeyConnections {
  readonly #host: SigningHost;
  readonly #configure: (key: KeyRecord) => Promise<ConfiguredKey>;
  readonly #entries = new Map<string, Entry>();
  #isClosed = false;

  constructor(host: SigningHost, configure: (key: KeyRecord) => Promise<ConfiguredKey>) {
    this.#host = host;
    this.#configure = configure;
  }

  async use<T>(key: KeyRecord, work: (connection: Connection) => Promise<T>): Promise<T> {
    const { revision } = key;
    const configured = this.#entries.get(revision)?.configured ?? (await this.#configure(key));
    if (this.#isClosed) throw new RequestError('sealed');
    const entry: Entry = this.#entries.get(revision) ?? {
      configured,
      service: configured.open(this.#host, false),
      users: 0,
    };
    this.#entries.set(revision, entry);
    entry.users++;
    entry.cancelIdle?.();
    for (const [oldest, { users }] of this.#entries) {
      if (this.#entries.size <= CONNECTIONS_MAX) break;
      if (users === 0) this.#drop(oldest);
    }
    try {
      return await work(entry);
    } finally {
      if (--entry.users === 0 && this.#entries.has(revision))
        entry.cancelIdle = this.#host.clock.after(IDLE_MS, () => this.#drop(revision));
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const revision of this.#entries.keys()) this.#drop(revision);
  }

  #drop(revision: string): void {
    const entry = this.#entries.get(revision);
    this.#entries.delete(revision);
    entry?.cancelIdle?.();
    entry?.service.close();
  }
}
