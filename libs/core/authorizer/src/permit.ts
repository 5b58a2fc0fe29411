import { AsyncLocalStorage } from 'node:async_hooks';
import { SerialQueue } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import { setWriter } from './writer.ts';
import type { Writer } from './writer.ts';

/**
 * The right of a request to write beside its own transaction. A handler may wait long before it does so, and its token
 * may be revoked meanwhile: the first transaction that writes for it judges the token again. What has begun is
 * finished, whatever becomes of the token.
 */
export class Permit {
  /** Describes the request while it is served. What it leaves running afterwards is background work. */
  writer: (() => Writer) | undefined;
  readonly #transactor: Transactor;
  readonly #stillGood: (tx: Transaction) => MaybePromise<boolean>;
  readonly #begun: ((tx: Transaction) => MaybePromise<void>) | undefined;
  #used = false;

  /**
   * @param stillGood whether the token may write, as a transaction sees it
   * @param begun runs in the first transaction that writes, and may reject it
   */
  constructor(
    transactor: Transactor,
    stillGood: (tx: Transaction) => MaybePromise<boolean>,
    begun?: (tx: Transaction) => MaybePromise<void>,
  ) {
    this.#transactor = transactor;
    this.#stillGood = stillGood;
    this.#begun = begun;
  }

  /** Whether something was written under it, or the request is committed. */
  get used(): boolean {
    return this.#used;
  }

  use(): void {
    this.#used = true;
  }

  /** Runs the body of a transaction, which may write only if the token is good. @throws RequestError `invalid-token` */
  async judge<T>(tx: Transaction, body: (tx: Transaction) => MaybePromise<T>): Promise<T> {
    // Before the body, which may be the very revocation of the token.
    const isGood = await this.#stillGood(tx);
    const result = await body(tx);
    if (!tx.dirty) return result;
    if (!isGood) throw new RequestError('invalid-token');
    await this.#begun?.(tx);
    this.use();
    return result;
  }

  /** For what is no transaction. @throws RequestError `invalid-token` */
  async check(): Promise<void> {
    if (!(await this.#transactor.run(this.#stillGood))) throw new RequestError('invalid-token');
  }
}

const held = new AsyncLocalStorage<Permit>();

/** Runs the part of a request that may write. */
export const withPermit = <T>(permit: Permit, work: () => T): T => held.run(permit, work);

/** Transactions for services and engines: those that a request sets off beside its own are judged by its permit. */
export class JudgedTransactor implements Transactor {
  readonly #transactor: Transactor;

  constructor(transactor: Transactor) {
    this.#transactor = transactor;
  }

  run<T>(body: (tx: Transaction) => MaybePromise<T>): Promise<T> {
    return this.#transactor.run(judged(body));
  }
}

function judged<T>(body: (tx: Transaction) => MaybePromise<T>): (tx: Transaction) => MaybePromise<T> {
  const permit = held.getStore();
  if (!permit) return body;
  const { used } = permit;
  const writer = permit.writer?.();
  return (tx) => {
    setWriter(tx, writer);
    return used ? body(tx) : permit.judge(tx, body);
  };
}

/**
 * Turns for what requests change by other means than transactions (keys, members): each is judged again when its turn
 * comes.
 */
export class JudgedTurns extends SerialQueue {
  /** @throws RequestError `invalid-token`; what `work` throws */
  override take<T>(work: () => Promise<T>): Promise<T> {
    const permit = held.getStore();
    if (!permit) return super.take(work);
    return super.take(async () => {
      await permit.check();
      return work();
    });
  }
}
