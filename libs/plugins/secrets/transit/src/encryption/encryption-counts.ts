import { BoundedCache } from '@coffer/kernel';
import type { MountContext } from '@coffer/sdk';
import { typeOf, versionOf } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';

/** Only busy keys get a series, and most encryptions only add to a number. */
const STEP = 4096;
const KEYS_MAX = 1000;

/** Reports how often this node encrypts with each key whose nonces limit that. It stores nothing. */
export class EncryptionCounts {
  readonly #mount: Pick<MountContext, 'accessor' | 'path' | 'meter'>;
  /** By the key's name. */
  readonly #unreported = new BoundedCache<string, { count: number }>(KEYS_MAX);

  constructor(mount: Pick<MountContext, 'accessor' | 'path' | 'meter'>) {
    this.#mount = mount;
  }

  /** All contexts of a derived key count together, which is an upper bound for each. */
  add(name: string, key: Key, version: number): void {
    let unreported = this.#unreported.get(name);
    if (!unreported) this.#unreported.set(name, (unreported = { count: 0 }));
    if (++unreported.count < STEP) return;
    unreported.count = 0;
    const { aead } = typeOf(key);
    if (!aead || aead.cipher === 'xchacha20-poly1305') return;
    const { accessor, path, meter } = this.#mount;
    const labels = { path: `${path()}keys/${name}`, mount_accessor: accessor };
    meter.count('encryption_key.encryptions', STEP, labels);
    meter.set('encryption_key.creation_time_epoch', Math.floor(versionOf(key, version).createdMs / 1000), labels);
  }
}
