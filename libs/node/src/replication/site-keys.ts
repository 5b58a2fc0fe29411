import { WRAP_KEYS_KEY } from '@coffer/barrier';
import type { AesGcmBarrier, OtherKeyring, SealManager } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { wipe } from '@coffer/kernel';
import type { SharedKeys } from '@coffer/replication';
import type { Reader, WriteOp } from '@coffer/storage';
import { siteRecords } from './site-records.ts';

function toText(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
  wipe(bytes);
  return text;
}

async function withBytes<T>(text: string, work: (bytes: Uint8Array) => T | Promise<T>): Promise<T> {
  const bytes = Buffer.from(text, 'base64');
  try {
    return await work(bytes);
  } finally {
    wipe(bytes);
  }
}

/** All sites share the keyring and the seal wrap keys. Each stores them under its own root key and seal. */
export class SiteKeys {
  readonly #barrier: AesGcmBarrier;
  readonly #wrap: SealManager['wrap'];

  constructor(barrier: AesGcmBarrier, { wrap }: Pick<SealManager, 'wrap'>) {
    this.#barrier = barrier;
    this.#wrap = wrap;
  }

  version(): string {
    const { term, installTimeMs } = this.#barrier.keyStatus();
    return [term, installTimeMs, ...this.#wrap.ids].join('/');
  }

  /** @throws BarrierError */
  async export(): Promise<SharedKeys> {
    const version = this.version();
    return { version, wrapKeys: toText(await this.#wrap.export()), keyring: toText(this.#barrier.exportKeyring()) };
  }

  /** See `SiteStore.importKeys`. */
  importKeyring({ keyring }: SharedKeys): Promise<boolean> {
    return withBytes(keyring, (bytes) => this.#barrier.adoptKeyring(bytes));
  }

  /** See `AesGcmBarrier.withOtherKeyring`. */
  withKeyring<T>({ keyring }: SharedKeys, work: (keyring: OtherKeyring) => Promise<T>): Promise<T> {
    return withBytes(keyring, (bytes) => this.#barrier.withOtherKeyring(bytes, work));
  }

  /** @returns what stores the seal wrap keys that this site lacks @throws BarrierError */
  async wrapKeyOps({ wrapKeys }: SharedKeys): Promise<readonly WriteOp[]> {
    const merged = await withBytes(wrapKeys, (bytes) => this.#wrap.imported(bytes));
    if (!merged) return [];
    const op = this.#barrier.ownOp(WRAP_KEYS_KEY, merged);
    wipe(merged);
    return [op];
  }

  /** `siteRecords`, for a state of the primary's keyring. */
  ownRecords(storage: Reader, keys: SharedKeys, more: ReadonlyMap<string, Uint8Array>): Promise<StateRecord[]> {
    return withBytes(keys.keyring, (keyring) => siteRecords(storage, this.#barrier, keyring, more));
  }
}
