import type { Former, Receipt } from '@coffer/core-api';
import { effectOf } from '@coffer/core-authorizer';
import type { Transaction } from '@coffer/storage';
import type { Answered } from '../outcome.ts';
import type { RoutedRun, UnsealedRun } from '../run.ts';

/** Stores a request's response with its write, so that a retry takes no effect. Does nothing without a record. */
export class Idempotency {
  #record: Receipt | undefined;

  get hasRecord(): boolean {
    return this.#record !== undefined;
  }

  /** The result of an earlier attempt that took effect. */
  get previous(): Former | undefined {
    return this.#record?.former;
  }

  /** @throws as `Receipts.open` */
  async open({ services, request }: UnsealedRun, key: unknown): Promise<void> {
    this.#record = await services.receipts.open(request, key);
  }

  /** Revocations, and requests that change nothing, are never rejected. @throws as `Receipt.admit` */
  checkQuota({ token, path, operation }: RoutedRun): void {
    if (!this.#record || !token) return;
    const effect = effectOf(path, operation);
    this.#record.admit(token, effect === undefined || effect === 'revocation');
  }

  /** Records that the request has begun to take effect, in a transaction other than its own. */
  markStarted(transaction: Transaction): void {
    this.#record?.keep(transaction);
  }

  /** An external plugin acts without a transaction. */
  async beforePluginCall({ services }: RoutedRun): Promise<void> {
    if (this.#record) await services.transactor.run((transaction) => this.markStarted(transaction));
  }

  /** Adds the response to the transaction by which the request takes effect. */
  beforeCommit({ route }: RoutedRun, transaction: Transaction, outcome: Answered): void {
    if (!this.#record || !(transaction.dirty || route.mount.entry.external)) return;
    const { response } = outcome;
    const body = response?.raw?.body;
    const isText = body === undefined || typeof body === 'string';
    this.#record.keep(transaction, isText && !response?.afterCommit ? outcome : undefined);
  }

  /** Lets a waiting retry proceed. */
  end(): void {
    this.#record?.end();
  }
}
