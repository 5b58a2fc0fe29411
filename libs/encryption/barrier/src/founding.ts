import { Secret, decodeUtf8Lossy, wipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Backend, HaCoordinator, WriteOp } from '@coffer/storage';
import type { AesGcmBarrier } from './aes-gcm-barrier.ts';
import { FOUNDING_KEY, KEYRING_KEY, SEAL_CONFIG_KEY, SEAL_KEY_COPY_KEY, WRAP_KEYS_KEY } from './barrier-keys.ts';
import { BarrierError } from './barrier.ts';
import type { InitResult } from './barrier.ts';
import { KEY_BYTES } from './keyring.ts';
import { guardedKeyOps, sealConfigOp } from './new-shares.ts';
import type { NewShares } from './new-shares.ts';

/** The shares of a new cluster, and the keys of `SealWrap` where key services guard them. */
export interface FoundingShares extends NewShares {
  readonly wrapKeys: Uint8Array | undefined;
}

export interface FoundingDeps {
  readonly barrier: AesGcmBarrier;
  readonly backend: Backend;
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly random: Random;
}

/**
 * A new cluster that does not count yet. Its shares are handed out after `commit` alone; so where anything fails
 * before, or the process dies, nobody may be left with a cluster that no share opens: the store is still not
 * initialised, and the next founding clears what this one left behind.
 */
export class Founding {
  readonly result: InitResult;
  readonly #deps: FoundingDeps;
  readonly #shares: FoundingShares;
  readonly #begun: () => void;

  /** @param begun called when the barrier was unsealed */
  constructor(deps: FoundingDeps, shares: FoundingShares, begun: () => void) {
    this.#deps = deps;
    this.#shares = shares;
    this.#begun = begun;
    this.result = shares.result;
  }

  /**
   * Writes the keys and unseals the barrier, so that more can be written.
   *
   * @throws BarrierError `initialized`; `corrupt` for a store with data whose seal is missing; StorageError
   */
  async begin(): Promise<void> {
    const { barrier, random } = this.#deps;
    const ops = await this.#clearingOps();
    const rootKey = new Secret(random.bytes(KEY_BYTES));
    const { sealKey, wrapKeys } = this.#shares;
    const copies = new Map([[SEAL_KEY_COPY_KEY, sealKey.reveal()]]);
    if (wrapKeys) copies.set(WRAP_KEYS_KEY, wrapKeys);
    try {
      await this.#write([
        ...ops,
        ...barrier.initialOps(rootKey, copies),
        ...guardedKeyOps(this.#shares, rootKey, random),
      ]);
      await barrier.unseal(rootKey);
    } finally {
      wipe(rootKey.reveal());
    }
    this.#begun();
  }

  /** The cluster exists from now on. @throws StorageError; where it is `in-doubt`, hand out the shares all the same */
  commit(): Promise<void> {
    return this.#write([sealConfigOp(this.#shares), { kind: 'delete', key: FOUNDING_KEY }]);
  }

  /** Takes away what a founding left that came to nothing, and notes what was there before this one. */
  async #clearingOps(): Promise<readonly WriteOp[]> {
    const { backend } = this.#deps;
    if (await backend.get(SEAL_CONFIG_KEY)) throw new BarrierError('initialized', 'Vault is already initialized');
    const noted = await backend.get(FOUNDING_KEY);
    const present = await backend.keys({ from: '', to: '\u{10ffff}' });
    const before = noted ? (JSON.parse(decodeUtf8Lossy(noted)) as readonly string[]) : present;
    if (before.includes(KEYRING_KEY))
      throw new BarrierError('corrupt', 'storage has a keyring but no seal configuration: restore it from a backup');
    const left = present.filter((key) => !before.includes(key));
    const note = new TextEncoder().encode(JSON.stringify(before));
    return [...left.map((key): WriteOp => ({ kind: 'delete', key })), { kind: 'put', key: FOUNDING_KEY, value: note }];
  }

  async #write(ops: readonly WriteOp[]): Promise<void> {
    const state = this.#deps.ha.state();
    if (state.role !== 'active')
      throw new StorageError('not-active', 'only the active node can initialize the cluster');
    await this.#deps.backend.write({ ops, epoch: state.epoch });
  }
}
