import type { Clock } from '@coffer/kernel';
import { bareHost } from '@coffer/outbound';
import type { ConsulAgent, ConsulService as Service } from '@coffer/storage-remote';
import type { RegistrationSettings } from '../settings/consul-settings.ts';
import { LOOK_MS } from './announcement.ts';
import type { NodeState, Registry } from './announcement.ts';

const NOWHERE: NodeState = { sealed: true, initialized: true, active: false };

/**
 * The service of this node at Consul's agent, as Vault has it: `active.vault.service.consul` is the active one, and a
 * sealed one is not found at all.
 */
export class ConsulService implements Registry {
  readonly name = 'Consul';
  readonly #agent: ConsulAgent;
  readonly #settings: RegistrationSettings;
  readonly #apiAddress: string;
  readonly #clock: Clock;
  #told = { text: '', atMs: 0 };

  /** @param apiAddress URL at which clients reach this node */
  constructor(agent: ConsulAgent, settings: RegistrationSettings, apiAddress: string, clock: Clock) {
    this.#agent = agent;
    this.#settings = settings;
    this.#apiAddress = apiAddress;
    this.#clock = clock;
  }

  /** An agent that was started anew knows nothing of what it was told: reports fail, and it is told all. */
  async tell(state: NodeState, isSure: boolean): Promise<void> {
    const { sealed } = state;
    const service = this.#serviceOf(state);
    const nowMs = this.#clock.monotonicMs();
    const text = JSON.stringify([service.tags, sealed]);
    if (!isSure || this.#told.text !== text) await this.#agent.register(service, !sealed);
    else if (nowMs - this.#told.atMs < (service.check.ttlSeconds * 1000) / 2 - LOOK_MS) return;
    await this.#agent.report(service.check, !sealed, sealed ? 'Vault Sealed' : 'Vault Unsealed');
    this.#told = { text, atMs: nowMs };
  }

  leave(): Promise<void> {
    return this.#agent.deregister(this.#serviceOf(NOWHERE));
  }

  close(): void {
    this.#agent.close();
  }

  #serviceOf({ initialized, active }: NodeState): Service {
    const { service, tags, address, checkSeconds } = this.#settings;
    const { hostname, port, protocol } = new URL(this.#apiAddress);
    const reached = Number(port) || (protocol === 'https:' ? 443 : 80);
    const id = `${service}:${hostname}:${String(reached)}`;
    return {
      id,
      name: service,
      tags: [...tags, active ? 'active' : 'standby', ...(initialized ? ['initialized'] : [])],
      address: address ?? bareHost(hostname),
      port: reached,
      check: { id: `${id}:vault-sealed-check`, name: 'Vault Sealed Status', ttlSeconds: checkSeconds },
    };
  }
}
