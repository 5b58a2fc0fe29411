/* How a kind of record shows what it holds to the search for a leaked value. */
import { jsonObjectIn } from '@coffer/kernel';
import { recordKeys } from './record-keys.ts';
import type { ReadableView } from './storage-view.ts';

/** An object in which a client may have put a value. */
export interface ValueHolder {
  /**
   * - `setting`: Coffer uses it.
   * - `pending-write`: it awaits approval.
   * - `note`: people read it, such as a description or a policy.
   * - `revision`: an earlier text of a policy.
   * - `wrapped-response`: it is yet to be unwrapped, or its read awaits approval. Its path is the one that returned it.
   * - `token-storage`: its path is that of the mount, since only its token may know its name.
   * - `token`, `secret-id`: the metadata of one.
   */
  readonly kind:
    'setting' | 'pending-write' | 'note' | 'revision' | 'wrapped-response' | 'token-storage' | 'token' | 'secret-id';
  /** In the API. An engine's path is relative to its mount, and a part's to the namespace. */
  readonly path: string;
  /** The salted ID of the token with which it ends, or the accessor of a secret ID. */
  readonly id?: string | undefined;
  /** What is stored of it. It is compared, and never shown. */
  readonly record: unknown;
}

/** The records of one kind. */
export interface SearchedRecords {
  readonly view: ReadableView;
  /** The prefix that the kind is declared for. */
  readonly prefix: string;
}

/** See `RecordKind.search`. */
export interface ValueSearch<S = SearchedRecords> {
  /** No application is configured by these, so a value in them delays no revocation. */
  readonly isUnused?: true;
  readonly holders: (records: S) => AsyncIterable<ValueHolder>;
}

/** Yields the JSON records below a prefix, each with the rest of its key. */
export async function* recordsAt<T>({
  view,
  prefix,
}: SearchedRecords): AsyncGenerator<readonly [name: string, record: T]> {
  for await (const name of recordKeys(view, prefix)) {
    const record = await view.getJson<T>(prefix + name);
    if (record !== undefined) yield [name, record];
  }
}

/** Searches whole records, whose API path is `folder` and the rest of their key. */
export const settingsAt = (folder: string): ValueSearch => ({
  async *holders({ view, prefix }) {
    for await (const name of recordKeys(view, prefix)) {
      const text = new TextDecoder().decode(await view.get(prefix + name));
      yield { kind: 'setting', path: folder + name, record: jsonObjectIn(text) ?? text };
    }
  },
});
