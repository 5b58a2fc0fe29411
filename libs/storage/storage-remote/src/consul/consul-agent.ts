import type { Clock, Log } from '@coffer/kernel';
import { ConsulClient } from './consul-client.ts';
import type { ConsulConnection } from './consul-client.ts';

/** A service of this machine, as Consul shows it to others. */
export interface ConsulService {
  /** Unique on the agent. */
  readonly id: string;
  readonly name: string;
  readonly tags: readonly string[];
  /** '': that of Consul's own node. */
  readonly address: string;
  readonly port: number;
  readonly check: ConsulCheck;
}

/** The service counts as critical where nothing is reported for so long. */
export interface ConsulCheck {
  readonly id: string;
  readonly name: string;
  readonly ttlSeconds: number;
}

/** Consul's agent, which knows the services of a machine. Every method throws `Unreachable` or `StorageError`. */
export class ConsulAgent {
  readonly #client: ConsulClient;

  constructor(connection: ConsulConnection, clock: Clock, log: Log) {
    this.#client = new ConsulClient(connection, clock, log);
  }

  /** Again, it replaces what was said before. @param passing as the check begins */
  async register({ id, name, tags, address, port, check }: ConsulService, passing: boolean): Promise<void> {
    await this.#client.tell('agent/service/register', {
      ID: id,
      Name: name,
      Tags: tags,
      Address: address,
      Port: port,
      Check: {
        CheckID: check.id,
        Name: check.name,
        TTL: `${String(check.ttlSeconds)}s`,
        Status: passing ? 'passing' : 'critical',
      },
    });
  }

  async report({ id }: ConsulCheck, passing: boolean, output: string): Promise<void> {
    const Status = passing ? 'passing' : 'critical';
    await this.#client.tell(`agent/check/update/${encodeURIComponent(id)}`, { Status, Output: output });
  }

  async deregister({ id }: ConsulService): Promise<void> {
    await this.#client.tell(`agent/service/deregister/${encodeURIComponent(id)}`, {});
  }

  close(): void {
    this.#client.close();
  }
}
