import { hkdfSync } from 'node:crypto';
import { Secret, SerialQueue, isPromise, sleep, whenReady, wipe } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { AppliedBatch, Backend, HaCoordinator, WriteOp } from '@coffer/storage';
import { DERIVATION_KEY, KEYRING_KEY, KEY_USAGE_KEY, RESTORED_KEY, ROOT_KEY_COPY_KEY } from './barrier-keys.ts';
import { BarrierError } from './barrier.ts';
import type { KeyStatus, RotateOptions, ValueWrap } from './barrier.ts';
import { openEnvelope, termOf } from './envelope.ts';
import { KeyUsage } from './key-usage.ts';
import { KEY_BYTES, Keyring } from './keyring.ts';
import { decrypt, keyringOp, openKeyring, sealedOp, wipeAll } from './open-keys.ts';
import type { OpenKeys } from './open-keys.ts';

export interface KeyHolderDeps {
  readonly backend: Backend;
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /**
   * Others may write to the storage (a database) and are not trusted: keys that cannot be read there, or are older than
   * those in use, are passed over and named in the log. Otherwise such keys seal the node.
   */
  readonly othersWrite?: boolean;
  /** Seals the whole barrier, these keys included. */
  readonly seal: () => void;
  /** Called after it, where the keys could not be followed. */
  readonly lost?: () => void;
}

/** What a state stores about its keys, as it is stored. */
export interface StoredKeys {
  readonly keyring: Uint8Array;
  readonly rootKeyCopy: Uint8Array | undefined;
  readonly sealKeyCopy?: Uint8Array;
  readonly sealConfig?: Uint8Array;
  readonly wrapKeys?: Uint8Array;
}

function ifDecryptable<T>(open: () => T): T | undefined {
  try {
    return open();
  } catch (error) {
    if (error instanceof BarrierError) return undefined;
    throw error;
  }
}

/** A storage that did not answer is asked again after so long, in milliseconds. */
const ASK_AGAIN_MS = 500;

/**
 * The barrier's keys while it is unsealed: made, opened, changed on the active node, and followed on all others. What
 * cannot be followed seals the node.
 */
export class KeyHolder {
  readonly #deps: KeyHolderDeps;
  readonly #watched = new Map<string, (value: Uint8Array | undefined) => void>();
  #opened: OpenKeys | undefined;
  #reloading: Promise<void> | undefined;
  /** Changes with everything that is stored about keys. */
  #keysGeneration = 0;
  /** Changes of the keyring are made one after the other: two at once could give one term two keys. */
  readonly #turns = new SerialQueue();
  #rotating = false;

  constructor(deps: KeyHolderDeps) {
    this.#deps = deps;
  }

  get sealed(): boolean {
    return this.#opened === undefined;
  }

  /** @throws BarrierError `sealed` */
  open(): OpenKeys {
    if (!this.#opened) throw new BarrierError('sealed', 'Vault is sealed');
    return this.#opened;
  }

  /** The keyring was changed by another node and is being read: what is decrypted meanwhile waits. */
  get reloading(): Promise<void> | undefined {
    return this.#reloading;
  }

  async initialize(rootKey: Secret<Uint8Array>): Promise<void> {
    if ((await this.#deps.backend.get(KEYRING_KEY)) !== undefined)
      throw new BarrierError('initialized', 'Vault is already initialized');
    await this.#write(this.initialOps(rootKey, new Map()));
  }

  /**
   * What `initialize` writes, for who writes more in the same batch.
   *
   * @param copies more that the new keyring encrypts, by storage key
   */
  initialOps(rootKey: Secret<Uint8Array>, copies: ReadonlyMap<string, Uint8Array>): WriteOp[] {
    const { clock, random } = this.#deps;
    const keyring = new Keyring([{ term: 1, key: random.bytes(KEY_BYTES), installedMs: clock.nowMs() }]);
    const derivation = random.bytes(KEY_BYTES);
    const ops = [
      keyringOp(keyring, rootKey.reveal(), this.#deps.random),
      this.#sealedOp(keyring, ROOT_KEY_COPY_KEY, rootKey.reveal()),
      this.#sealedOp(keyring, DERIVATION_KEY, derivation),
      ...[...copies].map(([key, value]) => this.#sealedOp(keyring, key, value)),
    ];
    keyring.wipe();
    wipe(derivation);
    return ops;
  }

  async unseal(rootKey: Secret<Uint8Array>): Promise<void> {
    const { backend } = this.#deps;
    for (;;) {
      const generation = this.#keysGeneration;
      const keyring = await backend.get(KEYRING_KEY);
      const derivationKey = await backend.get(DERIVATION_KEY);
      const usage = await backend.get(KEY_USAGE_KEY);
      // Records that were read while keys changed may not belong together.
      if (generation !== this.#keysGeneration) continue;
      const opened = this.#openWith(rootKey.reveal(), keyring, derivationKey, usage);
      this.#deps.seal();
      this.#opened = opened;
      return;
    }
  }

  #openWith(
    rootKey: Uint8Array,
    stored: Uint8Array | undefined,
    derivation: Uint8Array | undefined,
    noted: Uint8Array | undefined,
  ): OpenKeys {
    if (!stored) throw new BarrierError('not-initialized', 'the keyring is missing from storage');
    const keyring = openKeyring(rootKey, stored);
    try {
      if (!derivation) throw new BarrierError('corrupt', 'the derivation key is missing from storage');
      const derivationKey = decrypt(keyring, DERIVATION_KEY, derivation);
      const usage = new KeyUsage(keyring.newest.term);
      if (noted) this.#learnAtStart(keyring, usage, noted);
      return { rootKey: new Uint8Array(rootKey), keyring, derivationKey, usage };
    } catch (error) {
      keyring.wipe();
      throw error;
    }
  }

  /** A count that cannot be read keeps nobody from unsealing where others may have written it. */
  #learnAtStart(keyring: Keyring, usage: KeyUsage, noted: Uint8Array): void {
    try {
      usage.learn(decrypt(keyring, KEY_USAGE_KEY, noted));
    } catch (error) {
      if (!this.#deps.othersWrite) throw error;
      this.#deps.log.error('cannot read the usage count of the encryption key: run "operator rotate"', { error });
    }
  }

  /** Forgets them. */
  wipe(): void {
    if (this.#opened) wipeAll(this.#opened);
    this.#opened = undefined;
  }

  rotate(options?: RotateOptions): Promise<KeyStatus> {
    return this.#turns.take(async () => {
      const { clock, random } = this.#deps;
      const { keyring, rootKey } = this.open();
      const term = keyring.newest.term + 1;
      const derivationKey = options?.withDerivationKey ? random.bytes(KEY_BYTES) : undefined;
      const next = keyring.with({ term, key: random.bytes(KEY_BYTES), installedMs: clock.nowMs() }, derivationKey);
      await this.#write([keyringOp(next, rootKey, random), { kind: 'delete', key: RESTORED_KEY }]);
      // It came back by the feed already where reading is synchronous.
      if (this.open().keyring.newest.term < term) this.#useKeyring(next);
      else next.wipeAllBut(this.open().keyring);
      return this.keyStatus();
    });
  }

  /** On its own: the write that happened to be the last one allowed has nothing to do with it. */
  rotateBecauseUsed(): void {
    if (this.#rotating) return;
    this.#rotating = true;
    this.rotate()
      .then(
        ({ term }) => this.#deps.log.info('rotated the encryption key, which had reached its usage limit', { term }),
        // The next write tries again: its count is still too high.
        (error: unknown) => this.#deps.log.error('automatic rotation of the encryption key failed', { error }),
      )
      .finally(() => {
        this.#rotating = false;
      });
  }

  keyStatus(): KeyStatus {
    const { keyring, usage } = this.open();
    const { term, installedMs } = keyring.newest;
    return { term, installTimeMs: installedMs, encryptions: usage.used };
  }

  /**
   * Changes the root key in one batch with other changes, such as those of who guards it.
   *
   * @param ops written as they are
   * @param copies written as the keyring encrypts them, by storage key
   */
  changeRootKeyWith(
    rootKey: Secret<Uint8Array>,
    ops: readonly WriteOp[],
    copies: ReadonlyMap<string, Uint8Array>,
  ): Promise<void> {
    return this.#turns.take(async () => {
      const { keyring, usage } = this.open();
      const next = new Uint8Array(rootKey.reveal());
      usage.add(copies.size + 1);
      await this.#write([
        ...ops,
        ...[...copies].map(([key, value]) => this.#sealedOp(keyring, key, value)),
        this.#sealedOp(keyring, ROOT_KEY_COPY_KEY, next),
        keyringOp(keyring, next, this.#deps.random),
      ]);
      const opened = this.open();
      wipe(opened.rootKey);
      this.#opened = { ...opened, rootKey: next };
    });
  }

  /**
   * Stores the keyring of another cluster under this one's root key, if it has all keys of the present one.
   *
   * @returns whether it has
   */
  adoptKeyring(serialized: Uint8Array): Promise<boolean> {
    return this.#turns.take(async () => {
      const { keyring, rootKey } = this.open();
      const other = this.#successor(serialized);
      try {
        if (!other.includes(keyring)) return false;
        if (!keyring.includes(other)) await this.#write([keyringOp(other, rootKey, this.#deps.random)]);
        return true;
      } finally {
        other.wipe();
      }
    });
  }

  /** See `AesGcmBarrier.opsUnderKeyring`. */
  opsUnderKeyring(serialized: Uint8Array, values: ReadonlyMap<string, Uint8Array>, wrap?: ValueWrap): WriteOp[] {
    const { rootKey } = this.open();
    const other = this.#successor(serialized);
    const seal = ([key, value]: readonly [string, Uint8Array]): WriteOp =>
      wrap?.covers(key)
        ? sealedOp(other, key, wrap.wrap(key, value), this.#deps.random, true)
        : this.#sealedOp(other, key, value);
    try {
      return [
        keyringOp(other, rootKey, this.#deps.random),
        this.#sealedOp(other, ROOT_KEY_COPY_KEY, rootKey),
        ...[...values].map(seal),
      ];
    } finally {
      other.wipe();
    }
  }

  #successor(serialized: Uint8Array): Keyring {
    const parsed = Keyring.parse(serialized);
    try {
      return parsed.replacing(this.open().keyring);
    } finally {
      parsed.wipe();
    }
  }

  derive(purpose: string, length: number, version = 1): Secret<Uint8Array> {
    const opened = this.open();
    const derivationKey = version === 1 ? opened.derivationKey : opened.keyring.derivation[version - 2]?.key;
    if (!derivationKey) throw new BarrierError('wrong-key', `the derivation key has no version ${String(version)}`);
    return new Secret(
      new Uint8Array(hkdfSync('sha256', derivationKey, new Uint8Array(0), `coffer/${purpose}`, length)),
    );
  }

  /** See `AesGcmBarrier.exportKeyringOf`. */
  exportKeyringOf(state: StoredKeys): Uint8Array | undefined {
    const keyring = this.#keyringOf(state);
    const serialized = keyring?.serializeForRestore(this.open().keyring);
    keyring?.wipe();
    return serialized;
  }

  /** Runs `work` with the keyring of another state of this cluster; with the present one if that cannot be opened. */
  withKeyringOf<T>(state: StoredKeys | undefined, work: (keyring: Keyring) => T): T {
    const keyring = state && this.#keyringOf(state);
    try {
      return work(keyring ?? this.open().keyring);
    } finally {
      keyring?.wipe();
    }
  }

  #keyringOf({ keyring: stored, rootKeyCopy }: StoredKeys): Keyring | undefined {
    const { rootKey, keyring } = this.open();
    const opened = ifDecryptable(() => openKeyring(rootKey, stored));
    if (opened || !rootKeyCopy) return opened;
    // The state has another root key, and a copy of it under a data key that may be known here.
    for (const { key } of ifDecryptable(() => keyring.candidates(termOf(rootKeyCopy))) ?? []) {
      const other = ifDecryptable(() => openEnvelope(key, ROOT_KEY_COPY_KEY, rootKeyCopy));
      if (!other) continue;
      try {
        return ifDecryptable(() => openKeyring(other, stored));
      } finally {
        wipe(other);
      }
    }
    return undefined;
  }

  /** One listener a key, which owns what it is told. */
  watch(key: string, told: (value: Uint8Array | undefined) => void): void {
    this.#watched.set(key, told);
  }

  // ---- following

  /** Every applied batch, in order. */
  applied(batch: AppliedBatch): void {
    const isNewKeyring = batch.everything === true || batch.keys.includes(KEYRING_KEY);
    const isNewUsage = batch.everything === true || batch.keys.includes(KEY_USAGE_KEY);
    if (isNewKeyring || isNewUsage) this.#keysGeneration++;
    if (!this.#opened) return;
    if (isNewKeyring || isNewUsage)
      this.#waitFor(this.#guarded(() => this.#followKeys(isNewKeyring, isNewUsage), batch.everything));
    if (batch.everything) this.#waitFor(this.#guarded(() => this.#reloadDerivationKey(), true));
    for (const key of this.#watched.keys()) {
      if (batch.everything || batch.keys.includes(key)) this.#guarded(() => this.tell(key));
    }
  }

  #followKeys(isNewKeyring: boolean, isNewUsage: boolean): MaybePromise<void> {
    const keyring = whenReady(this.#reloading, () => (isNewKeyring ? this.#reloadKeyring() : undefined));
    return whenReady(keyring, () => (isNewUsage ? this.#learnUsage() : undefined));
  }

  /** Tells the listener of a key what is stored. Past the cache, which is no place for keys. */
  tell(key: string): MaybePromise<void> {
    return whenReady(this.#reloading, () =>
      whenReady(this.#stored(key), (envelope) => {
        if (this.#opened) this.#watched.get(key)?.(envelope && decrypt(this.#opened.keyring, key, envelope));
      }),
    );
  }

  #waitFor(work: MaybePromise<void>): void {
    if (!isPromise(work)) return;
    const reloading = Promise.all([this.#reloading, work]).then(() => {
      if (this.#reloading === reloading) this.#reloading = undefined;
    });
    this.#reloading = reloading;
  }

  /** A storage that is away says nothing about keys: it is asked until it answers, or this node is sealed. */
  #stored(key: string): MaybePromise<Uint8Array | undefined> {
    const again = async (error: unknown): Promise<Uint8Array | undefined> => {
      const isAway = error instanceof StorageError && error.code !== 'closed' && error.code !== 'corrupt';
      if (!isAway || !this.#opened) throw error;
      await sleep(this.#deps.clock, ASK_AGAIN_MS);
      return this.#stored(key);
    };
    try {
      const found = this.#deps.backend.get(key);
      return isPromise(found) ? found.catch(again) : found;
    } catch (error) {
      return again(error);
    }
  }

  /** Seals when what was stored cannot be followed: better than to go on with keys that are no longer the cluster's. */
  #guarded(work: () => MaybePromise<void>, isSnapshot = false): MaybePromise<void> {
    const failed = (error: unknown): void => {
      if (!this.#opened) return;
      if (this.#deps.othersWrite) {
        this.#deps.log.error(
          'cannot read the stored keyring; using the keys in memory. Run "operator rotate" to rewrite it',
          { error },
        );
        return;
      }
      // A snapshot of another cluster has other keys. If it is corrupt instead, unsealing reports that.
      if (isSnapshot && error instanceof BarrierError)
        this.#deps.log.info('the snapshot is encrypted with a different root key; sealing this node');
      else this.#deps.log.error('cannot read the current keyring of the cluster; sealing this node', { error });
      this.#deps.seal();
      this.#deps.lost?.();
    };
    try {
      const done = work();
      return isPromise(done) ? done.catch(failed) : done;
    } catch (error) {
      failed(error);
    }
  }

  /** The state of a replication primary brings its own: what was derived before would find none of its tokens. */
  #reloadDerivationKey(): MaybePromise<void> {
    return whenReady(this.#reloading, () =>
      whenReady(this.#stored(DERIVATION_KEY), (stored) => {
        const opened = this.#opened;
        if (!opened || !stored) return;
        this.#opened = { ...opened, derivationKey: decrypt(opened.keyring, DERIVATION_KEY, stored) };
        wipe(opened.derivationKey);
      }),
    );
  }

  #learnUsage(): MaybePromise<void> {
    return whenReady(this.#stored(KEY_USAGE_KEY), (noted) => {
      const opened = this.#opened;
      if (noted && opened) opened.usage.learn(decrypt(opened.keyring, KEY_USAGE_KEY, noted));
    });
  }

  /** Another node rotated, or changed the root key: a value under the new key may follow in the next batch. */
  #reloadKeyring(): MaybePromise<void> {
    return whenReady(this.#stored(KEYRING_KEY), (stored) =>
      whenReady(this.#stored(ROOT_KEY_COPY_KEY), (copy) => {
        const opened = this.#opened;
        if (!opened) return;
        if (!stored) throw new BarrierError('corrupt', 'the keyring was deleted');
        try {
          this.#useKeyring(openKeyring(opened.rootKey, stored));
        } catch (error) {
          if (!copy) throw error;
          const rootKey = decrypt(opened.keyring, ROOT_KEY_COPY_KEY, copy);
          if (!this.#useKeyring(openKeyring(rootKey, stored))) return;
          wipe(opened.rootKey);
          this.#opened = { ...this.open(), rootKey };
        }
      }),
    );
  }

  /** @returns whether it is used from now on */
  #useKeyring(keyring: Keyring): boolean {
    const opened = this.open();
    if (this.#deps.othersWrite && keyring.newest.term < opened.keyring.newest.term) {
      // To follow would be to forget the keys that the newest values are encrypted with.
      this.#deps.log.error('the stored keyring is older than the one in use: storage may have been rolled back');
      keyring.wipe();
      return false;
    }
    const isNewer = keyring.newest.term !== opened.usage.term;
    this.#opened = { ...opened, keyring, ...(isNewer ? { usage: new KeyUsage(keyring.newest.term) } : {}) };
    opened.keyring.wipeAllBut(keyring);
    return true;
  }

  // ---- small things

  #sealedOp(keyring: Keyring, key: string, plaintext: Uint8Array): WriteOp {
    return sealedOp(keyring, key, plaintext, this.#deps.random);
  }

  async #write(ops: readonly WriteOp[]): Promise<void> {
    const state = this.#deps.ha.state();
    if (state.role !== 'active') throw new StorageError('not-active', 'only the active node can write');
    await this.#deps.backend.write({ ops, epoch: state.epoch });
  }
}
