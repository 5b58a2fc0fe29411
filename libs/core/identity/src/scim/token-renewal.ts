import type { KnownParts } from '@coffer/core-api';
import { DueIndex, DueQueue, EMPTY } from '@coffer/core-scheduler';
import { trustedMs } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { entityOfToken } from '../entities.ts';
import { scimClients } from './records.ts';
import type { ScimClient } from './records.ts';

export interface ScimTokenDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly tokens: () => Pick<KnownParts['tokens'], 'all' | 'byAccessor' | 'renewPeriodic'>;
  readonly namespaces: () => Pick<KnownParts['namespaces'], 'within'>;
  readonly clock: Clock;
  readonly log: Log;
}

const index = new DueIndex('sys/identity/scim/renewal/');
const INTERVAL_MS_MAX = 86_400_000;
const INTERVAL_MS_MIN = 500;

/** Renews the tokens of SCIM clients on a schedule: an identity provider may send nothing for longer than a TTL. */
export class ScimTokenRenewal {
  readonly queue: DueQueue;
  readonly #deps: ScimTokenDeps;

  constructor(deps: ScimTokenDeps) {
    const { backend: reader, clock, log } = deps;
    this.#deps = deps;
    this.queue = new DueQueue({ reader, clock, log, index, settle: (task, dueMs) => this.#run(task, dueMs) });
  }

  /** Renews a client's token now, and schedules the next renewal. @throws RequestError `bad-request` */
  async renew(tx: Transaction, namespaceId: string, name: string, { renewal, principalId }: ScimClient): Promise<void> {
    if (!renewal) return;
    const { tokens } = this.#deps;
    const token = await tokens().byAccessor(renewal.accessor);
    const entity = token?.namespace.id === namespaceId ? await entityOfToken(tx, token.entityId) : undefined;
    if (!token || !entity || entity.id !== (await entityOfToken(tx, principalId))?.id)
      throw badRequest('it is not the accessor of a valid token of access_grant_principal');
    if (entity.disabled) throw badRequest('the entity of the token is disabled');
    const { expiresMs } = await tokens().renewPeriodic(tx, token.saltedId);
    this.#schedule(tx, `${namespaceId}/${name}/${renewal.id}`, expiresMs);
  }

  #schedule(tx: Transaction, task: string, expiresMs = Infinity): void {
    const { clock } = this.#deps;
    const waitMs = Math.min(Math.max((expiresMs - clock.nowMs()) / 3, INTERVAL_MS_MIN), INTERVAL_MS_MAX);
    tx.put(index.key(trustedMs(clock) + waitMs, task), EMPTY);
  }

  async #run(task: string, dueMs: number): Promise<void> {
    const { transactor, tokens, log } = this.#deps;
    const [namespaceId = '', name = '', id] = task.split('/');
    await transactor.run(async (tx) => {
      const key = index.key(dueMs, task);
      if (!(await tx.get(key))) return;
      tx.delete(key);
      const client = await scimClients.get(tx, namespaceId, name);
      if (!client?.renewal || client.renewal.id !== id || client.isDeleting) return;
      try {
        await this.renew(tx, namespaceId, name, client);
      } catch (error) {
        if (!(error instanceof RequestError && error.code === 'bad-request')) throw error;
        log.warn('failed to renew the token of a SCIM client', { namespace_id: namespaceId, client: name, error });
        this.#schedule(tx, task, (await tokens().byAccessor(client.renewal.accessor))?.expiresMs);
      }
    });
  }
}
