import type { Request } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { TokenEntry } from './tokens.ts';

/**
 * What became of a request that was sent before. `unknown`: it has begun to take effect, and nobody knows its answer.
 */
export type Former =
  { readonly kind: 'answered'; readonly answer: unknown; readonly atMs: number } | { readonly kind: 'unknown' };

/** Of a request that takes effect once, however often it is sent. */
export interface Receipt {
  /** Undefined: it has had no effect so far. */
  readonly former: Former | undefined;
  /**
   * Before the request takes effect: counts the record of a client's key against its token.
   *
   * @param isExempt it counts, but always passes
   * @throws RequestError `quota-exceeded` over `max_idempotency_size`
   */
  admit(token: TokenEntry, isExempt: boolean): void;
  /**
   * Notes that the request takes effect with a transaction.
   *
   * @param answer what JSON can hold; left out where it is not known yet, or cannot be told again
   * @throws StorageError `epoch-lost` where another node may have led since the receipt was opened
   */
  keep(transaction: Transaction, answer?: object): void;
  /** The request is over: the next one that is the same may go on. */
  end(): void;
}

/** Remembers, with what requests write, what they were answered. */
export interface Receipts {
  /**
   * On the active node. The same request that is under way is waited for.
   *
   * @param key by which the client knows the request, as it sent it
   * @returns undefined for a request that does not say by what it would be known again
   * @throws RequestError `bad-request`; StorageError
   */
  open(request: Request, key?: unknown): Promise<Receipt | undefined>;
}
