import type { MaybePromise } from '@coffer/kernel';
import type { Reader, Transaction } from '@coffer/storage';

/** What both a transaction and the store can answer. */
export interface ParsedReader {
  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): MaybePromise<T | undefined>;
}

/** The same, for who looks through indexes. */
export type IndexReader = ParsedReader & Pick<Reader, 'keys' | 'list'>;

/** A transaction, or the state that a restore is about to install. */
export type RecordWriter = ParsedReader & Pick<Transaction, 'put' | 'delete'>;
