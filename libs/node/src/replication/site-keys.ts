import {
  RECOVERY_KEY_KEY,
  ROOT_KEY_KEY,
  SEAL_CONFIG_KEY,
  SEAL_KEY_COPY_KEY,
  SHARE_CHECKS_KEY,
  WRAP_KEYS_KEY,
} from '@coffer/barrier';
import type { AesGcmBarrier, SealManager } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { wipe } from '@coffer/kernel';
import { LOST_WRITES_KEY } from '@coffer/replication';
import type { SharedKeys } from '@coffer/replication';
import type { Reader, WriteOp } from '@coffer/storage';
import { AUTOPILOT_RECORD } from '../cluster/autopilot-settings.ts';
import { TLS_RECORD } from '../cluster/cluster-tls.ts';

/** The site's own records that outlive a snapshot of the primary: as they are, and under the primary's keyring. */
const KEPT = [SEAL_CONFIG_KEY, ROOT_KEY_KEY, RECOVERY_KEY_KEY, SHARE_CHECKS_KEY];
const REENCRYPTED = [SEAL_KEY_COPY_KEY, WRAP_KEYS_KEY, TLS_RECORD, AUTOPILOT_RECORD, LOST_WRITES_KEY];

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

  /** @returns what stores the seal wrap keys that this site lacks @throws BarrierError */
  async wrapKeyOps({ wrapKeys }: SharedKeys): Promise<readonly WriteOp[]> {
    const merged = await withBytes(wrapKeys, (bytes) => this.#wrap.imported(bytes));
    if (!merged) return [];
    const op = this.#barrier.ownOp(WRAP_KEYS_KEY, merged);
    wipe(merged);
    return [op];
  }

  /**
   * The site's own records, for a state of the primary's keyring.
   *
   * @param storage below the barrier
   * @param more to be encrypted with them, in place of what is stored
   */
  async ownRecords(storage: Reader, keys: SharedKeys, more: ReadonlyMap<string, Uint8Array>): Promise<StateRecord[]> {
    const records: StateRecord[] = [];
    for (const key of KEPT) {
      const value = await storage.get(key);
      if (value) records.push([key, value]);
    }
    const values = new Map(more);
    try {
      for (const key of REENCRYPTED) {
        const envelope = more.has(key) ? undefined : await storage.get(key);
        if (envelope) values.set(key, await this.#barrier.openElsewhere(key, envelope));
      }
      const ops = await withBytes(keys.keyring, (bytes) => this.#barrier.opsUnderKeyring(bytes, values));
      for (const op of ops) if (op.kind === 'put') records.push([op.key, op.value]);
      return records;
    } finally {
      for (const value of values.values()) wipe(value);
    }
  }
}
