import { decodeLock, encodeLock } from '../node/lock.codec.ts';
import type { FoundLock, LockRecord, LockStore } from '../remote-store.ts';
import { absent, base64, bytesOf, equals, put } from './etcd-api.ts';
import type { EtcdClient } from './etcd-client.ts';

/** The election's record in two keys of an etcd cluster: its beat, which is compared, and all of it. */
export class EtcdLock implements LockStore {
  readonly kind = 'etcd';
  readonly #client: EtcdClient;
  readonly #beat: string;
  readonly #record: string;

  constructor(client: EtcdClient, prefix: string) {
    this.#client = client;
    this.#beat = `${prefix}lock/beat`;
    this.#record = `${prefix}lock/record`;
  }

  async open(): Promise<void> {
    await this.read();
  }

  async read(): Promise<FoundLock | undefined> {
    const { responses } = await this.#client.txn({
      success: [this.#beat, this.#record].map((key) => ({ request_range: { key: base64(key) } })),
    });
    const [beat, record] = (responses ?? []).map(({ response_range }) => response_range?.kvs?.[0]);
    return beat && decodeLock(bytesOf(record?.value), bytesOf(beat.value).toString());
  }

  async write(record: LockRecord, over: string | undefined): Promise<string | undefined> {
    const beat = String(record.beat);
    const { succeeded } = await this.#client.txn({
      compare: [over === undefined ? absent(this.#beat) : equals(this.#beat, over)],
      success: [put(this.#beat, beat), put(this.#record, encodeLock(record))],
    });
    return succeeded === true ? beat : undefined;
  }

  /** A look every quarter of a second is soon enough. */
  onHint(): void {
    // Nothing is told.
  }

  close(): Promise<void> {
    this.#client.close();
    return Promise.resolve();
  }
}
