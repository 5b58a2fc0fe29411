import type { MaybePromise } from '@coffer/kernel';
import { EVENTS } from '@coffer/plugin-protocol';
import type { MountEvent } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import type { MountSetup } from './plugin.ts';

/** Sends the events of a transaction to the server once it has committed. */
export class EventTransactor implements Transactor {
  readonly #inner: Transactor;
  readonly #setup: MountSetup;
  readonly #events = new WeakMap<Transaction, readonly MountEvent[]>();

  constructor(inner: Transactor, setup: MountSetup) {
    this.#inner = inner;
    this.#setup = setup;
  }

  add(transaction: Transaction, event: MountEvent): void {
    this.#events.set(transaction, [...(this.#events.get(transaction) ?? []), event]);
  }

  async run<T>(body: (transaction: Transaction) => MaybePromise<T>): Promise<T> {
    const { result, committed } = await this.#inner.run(async (transaction) => ({
      result: await body(transaction),
      committed: transaction,
    }));
    for (const event of this.#events.get(committed) ?? []) await this.#send(event);
    return result;
  }

  /** The write has happened, so a failure here does not fail its request. */
  async #send({ type, path, dataPath, modified, details }: MountEvent): Promise<void> {
    const { host, random, log } = this.#setup;
    const metadata = { ...details, path, data_path: dataPath ?? path, modified: String(modified) };
    try {
      await host(EVENTS.SendEvent, { type, event: { id: random.uuid(), metadata } });
    } catch (error) {
      log.warn('failed to send an event', { type, error });
    }
  }
}
