import { EXPENSIVE_WAITING } from '@coffer/core-api';
import type { AuditUsage, Authorizer, CoreRequestContext, Mounts, Principal, Quotas, Router } from '@coffer/core-api';
import { Semaphore } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { overloaded } from '@coffer/sdk';
import type { Backend, Transactor } from '@coffer/storage';
import { ArchiveRoom } from './archive-room.ts';
import { KnownMetadata } from './known-metadata.ts';

/** Each transfer may hold many megabytes of secrets. */
const TOO_MANY = 'too many secrets are being moved; try again';

export interface SecretsServiceDeps {
  readonly backend: Pick<Backend, 'subscribe'>;
  readonly router: Router;
  readonly mounts: () => Pick<Mounts, 'stillServes'>;
  readonly authorizer: Authorizer;
  readonly auditUsage: () => AuditUsage;
  readonly quotas: () => Pick<Quotas, 'countAccess'>;
  readonly transactor: Transactor;
  readonly clock: Clock;
}

/** What searching and moving need of the node. */
export class SecretsService {
  readonly router: Router;
  readonly mounts: SecretsServiceDeps['mounts'];
  readonly transactor: Transactor;
  readonly metadata: KnownMetadata;
  readonly quotas: SecretsServiceDeps['quotas'];
  readonly usage: () => AuditUsage;
  readonly #authorizer: Authorizer;
  readonly transfers: Semaphore;
  readonly archives = new ArchiveRoom();
  /** Transfers out of snapshots whose archives have come in. */
  readonly recoveries: Semaphore;
  readonly #backend: SecretsServiceDeps['backend'];
  #unsubscribe: (() => void) | undefined;

  constructor({ backend, router, mounts, authorizer, auditUsage, quotas, transactor, clock }: SecretsServiceDeps) {
    this.#backend = backend;
    this.router = router;
    this.mounts = mounts;
    this.#authorizer = authorizer;
    this.usage = auditUsage;
    this.quotas = quotas;
    this.transactor = transactor;
    this.metadata = new KnownMetadata(clock);
    this.transfers = new Semaphore({ ...EXPENSIVE_WAITING, clock, error: overloaded(TOO_MANY) });
    this.recoveries = new Semaphore({ ...EXPENSIVE_WAITING, clock, error: overloaded(TOO_MANY) });
  }

  /**
   * The caller and its policies as of now: these requests wait in line, and take long.
   *
   * @throws RequestError as `Authorizer.authorize`
   */
  async principalOf(context: CoreRequestContext): Promise<Principal> {
    const { request, transaction } = context;
    await this.#authorizer.requireOpen(request);
    return this.#authorizer.principalOf(await this.#authorizer.authenticate(context, transaction), request);
  }

  start(): void {
    this.#unsubscribe = this.#backend.subscribe((batch) => this.metadata.applied(batch));
  }

  stop(): void {
    this.#unsubscribe?.();
    this.metadata.clear();
  }
}
