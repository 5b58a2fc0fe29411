import { decodeLock, encodeLock } from '../node/lock.codec.ts';
import type { FoundLock, LockRecord, LockStore } from '../remote-store.ts';
import type { KubernetesClient, KubernetesObject } from './kubernetes-client.ts';
import { STORAGE } from './object-names.ts';
import type { ObjectNames } from './object-names.ts';

const RECORD = 'coffer/lock';

interface Lease extends KubernetesObject {
  /** For people who look: nodes go by the annotation. */
  readonly spec: { readonly holderIdentity: string; readonly leaseDurationSeconds?: number };
}

/** The election's record in an annotation of a Lease. Kubernetes compares its version for us. */
export class KubernetesLock implements LockStore {
  readonly kind = 'kubernetes';
  readonly #client: KubernetesClient;
  readonly #names: ObjectNames;

  constructor(client: KubernetesClient, names: ObjectNames) {
    this.#client = client;
    this.#names = names;
  }

  async open(): Promise<void> {
    await this.read();
  }

  async read(): Promise<FoundLock | undefined> {
    const found = await this.#client.read<Lease>('leases', this.#names.lock);
    if (!found) return undefined;
    const { annotations, resourceVersion = '' } = found.metadata;
    return decodeLock(Buffer.from(annotations?.[RECORD] ?? ''), resourceVersion);
  }

  async write(record: LockRecord, over: string | undefined): Promise<string | undefined> {
    const { holder } = record;
    const lease: Lease = {
      metadata: {
        name: this.#names.lock,
        labels: { [STORAGE]: this.#names.base },
        annotations: { [RECORD]: encodeLock(record) },
        ...(over === undefined ? {} : { resourceVersion: over }),
      },
      spec: {
        holderIdentity: holder?.address?.nodeId ?? '',
        ...(holder ? { leaseDurationSeconds: Math.ceil(holder.leaseMs / 1000) } : {}),
      },
    };
    const written = await (over === undefined
      ? this.#client.create('leases', lease)
      : this.#client.replace('leases', lease));
    return written?.metadata.resourceVersion;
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
