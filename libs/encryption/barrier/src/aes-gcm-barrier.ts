import { forEachSharing, ownTurn, whenReady } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random, Secret } from '@coffer/kernel';
import { timed } from '@coffer/metrics';
import type { Meter } from '@coffer/metrics';
import { StorageError } from '@coffer/storage';
import type {
  AppliedBatch,
  AppliedListener,
  Backend,
  Epoch,
  HaCoordinator,
  KeyRange,
  ListOptions,
  SpaceShortage,
  WriteBatch,
  WriteOp,
  WriteResult,
} from '@coffer/storage';
import { KEY_USAGE_KEY, RESTORED_KEY, isBarrierKey } from './barrier-keys.ts';
import { BarrierError } from './barrier.ts';
import type { Barrier, KeyStatus, RotateOptions, ValueWrap } from './barrier.ts';
import { ABSENT } from './cached-value.ts';
import type { CachedValue } from './cached-value.ts';
import { isWrappedEnvelope, plaintextLength } from './envelope.ts';
import { KeyHolder } from './key-holder.ts';
import type { StoredKeys } from './key-holder.ts';
import { Keyring } from './keyring.ts';
import { decrypt, sealedOp } from './open-keys.ts';
import type { OpenKeys } from './open-keys.ts';
import { ValueCache } from './value-cache.ts';
import type { CacheFigures } from './value-cache.ts';

/**
 * Encryptions under one key after which it is rotated; random nonces collide with probability 2^-32 at 2^32 (SP
 * 800-38D, 8.3).
 */
export const ENCRYPTIONS_MAX = 2 ** 31;

/** Records that are encrypted between two chances for other requests: a millisecond or two. */
const RECORDS_PER_SLICE = 64;
/** For `ownTurn`: the bookkeeping for one record takes about as long as a pass over this many bytes. */
const BYTES_PER_RECORD = 512;

/** Ciphertexts that `prepare` made, in the order of the batch's operations. */
interface PreparedBatch {
  readonly keyring: Keyring;
  readonly term: number;
  readonly sealed: (WriteOp | undefined)[];
}

export interface BarrierDeps {
  readonly backend: Backend;
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Bytes of decrypted values that are kept. */
  readonly cacheBytesMax: number;
  /** Selects records that are large and rarely read, and would push others out of the cache. */
  readonly isUncached?: (key: string) => boolean;
  /** Encryptions under one key after which it is rotated; `ENCRYPTIONS_MAX` if left out. */
  readonly encryptionsMax?: number;
  /** See `KeyHolderDeps.othersWrite`. */
  readonly othersWrite?: boolean;
  /** Called when the barrier seals itself, since it cannot follow the cluster's keys any more. */
  readonly lost?: () => void;
  readonly meter?: Meter;
}

/** Decrypts stored values without the cache, and without calling a seal. */
export interface RecordDecrypter {
  /**
   * @returns the plaintext, for the caller to wipe; undefined for an intact seal-wrapped value whose key is unavailable
   * @throws BarrierError `corrupt`, `sealed`
   */
  decryptRecord(key: string, envelope: Uint8Array): MaybePromise<Uint8Array | undefined>;
}

/** The keys of another site of the replication set. */
export interface OtherKeyring extends RecordDecrypter {
  /** Of the newest key that this cluster has too; 0 if there is none. */
  readonly sharedTerm: number;
  readonly derivationVersion: number;
  /** @throws BarrierError */
  readonly decrypt: (key: string, envelope: Uint8Array) => MaybePromise<Uint8Array>;
}

/** Encrypts all that goes down and decrypts all that comes up; see `Barrier`. */
export class AesGcmBarrier implements Barrier, RecordDecrypter {
  readonly kind: string;
  readonly #deps: BarrierDeps;
  readonly #keys: KeyHolder;
  readonly #cache: ValueCache;
  readonly #listeners = new Set<AppliedListener>();
  readonly #unsubscribe: () => void;
  readonly #prepared = new WeakMap<readonly WriteOp[], PreparedBatch>();
  #wrap: ValueWrap | undefined;
  /** Changes with every applied batch: a read that began before must not fill the cache. */
  #generation = 0;

  constructor(deps: BarrierDeps) {
    this.#deps = deps;
    this.kind = deps.backend.kind;
    this.#keys = new KeyHolder({ ...deps, seal: () => this.seal() });
    this.#cache = new ValueCache(deps.cacheBytesMax, deps.othersWrite === true, deps.isUncached);
    this.#unsubscribe = deps.backend.subscribe((batch) => this.#applied(batch));
  }

  get cacheFigures(): Readonly<CacheFigures> {
    return this.#cache.figures;
  }

  get sealed(): boolean {
    return this.#keys.sealed;
  }

  // ---- keys

  initialize(rootKey: Secret<Uint8Array>): Promise<void> {
    return this.#keys.initialize(rootKey);
  }

  /**
   * What `initialize` writes, for who writes more in the same batch.
   *
   * @param copies more that the new keyring encrypts, by storage key
   */
  initialOps(rootKey: Secret<Uint8Array>, copies: ReadonlyMap<string, Uint8Array>): WriteOp[] {
    return this.#keys.initialOps(rootKey, copies);
  }

  unseal(rootKey: Secret<Uint8Array>): Promise<void> {
    return this.#keys.unseal(rootKey);
  }

  seal(): void {
    this.#keys.wipe();
    this.#cache.clear();
    this.#generation++;
  }

  rotate(options?: RotateOptions): Promise<KeyStatus> {
    return this.#keys.rotate(options);
  }

  /**
   * Rotates where the state was restored and has had no rotation since.
   *
   * @returns whether it did
   * @throws BarrierError `sealed`, StorageError
   */
  async rotateRestored(): Promise<boolean> {
    if ((await this.#deps.backend.get(RESTORED_KEY)) === undefined) return false;
    await this.rotate();
    return true;
  }

  keyStatus(): KeyStatus {
    return this.#keys.keyStatus();
  }

  changeRootKey(rootKey: Secret<Uint8Array>): Promise<void> {
    return this.changeRootKeyWith(rootKey, [], new Map());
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
    return this.#keys.changeRootKeyWith(rootKey, ops, copies);
  }

  /** Writes a value of the barrier's own: for who does so in one batch with others. @throws BarrierError `sealed` */
  ownOp(key: string, value: Uint8Array): WriteOp {
    const { keyring, usage } = this.#keys.open();
    usage.add(1);
    return sealedOp(keyring, key, value, this.#deps.random);
  }

  /** From now on it encrypts what is to be encrypted twice. */
  wrapWith(wrap: ValueWrap): void {
    this.#wrap = wrap;
  }

  wrapBelow(prefix: string): void {
    this.#wrap?.include(prefix);
  }

  /**
   * The keyring with which to restore a snapshot, in plaintext. The caller wipes it.
   *
   * @returns undefined if no key of this barrier decrypts it
   * @throws BarrierError `sealed`
   */
  exportKeyringOf(state: StoredKeys): Uint8Array | undefined {
    return this.#keys.exportKeyringOf(state);
  }

  /** Decrypts one record of a snapshot. A seal-wrapped value stays wrapped. @throws BarrierError `corrupt`, `sealed` */
  decryptFrom(state: StoredKeys, key: string, envelope: Uint8Array): Uint8Array {
    return this.#keys.withKeyringOf(state, (keyring) => decrypt(keyring, key, envelope));
  }

  /** The keyring in plaintext, for a replication secondary. The caller wipes it. @throws BarrierError `sealed` */
  exportKeyring(): Uint8Array {
    return this.#keys.open().keyring.serialize();
  }

  /** See `KeyHolder.adoptKeyring`. @throws BarrierError `sealed`, `corrupt`; StorageError */
  adoptKeyring(serialized: Uint8Array): Promise<boolean> {
    return this.#keys.adoptKeyring(serialized);
  }

  /**
   * The records with which this cluster's root key opens a state of another keyring. Writes nothing.
   *
   * @param values more that the other keyring is to encrypt, by storage key
   * @throws BarrierError `sealed`, `corrupt`
   */
  opsUnderKeyring(serialized: Uint8Array, values: ReadonlyMap<string, Uint8Array>): WriteOp[] {
    return this.#keys.opsUnderKeyring(serialized, values, this.#wrap);
  }

  /** Lends another site's keyring to `work`, and wipes it afterwards. @throws BarrierError `sealed`, `corrupt` */
  async withOtherKeyring<T>(serialized: Uint8Array, work: (keyring: OtherKeyring) => Promise<T>): Promise<T> {
    const other = Keyring.parse(serialized);
    try {
      return await work({
        sharedTerm: this.#keys.open().keyring.sharedTerm(other),
        derivationVersion: other.derivation.length + 1,
        decryptRecord: (key, envelope) => this.#decryptRecord(other, key, envelope),
        decrypt: (key, envelope) => {
          const plaintext = decrypt(other, key, envelope);
          return isWrappedEnvelope(envelope) ? this.#unwrapped(key, plaintext) : plaintext;
        },
      });
    } finally {
      other.wipe();
    }
  }

  derive(purpose: string, length: number, version?: number): Secret<Uint8Array> {
    return this.#keys.derive(purpose, length, version);
  }

  derivationVersion(): number {
    return this.#keys.open().keyring.derivation.length + 1;
  }

  derivationTimesMs(): readonly number[] {
    const { keyring } = this.#keys.open();
    return [keyring.key(1) ?? keyring.newest, ...keyring.derivation].map(({ installedMs }) => installedMs);
  }

  // ---- reading

  get(key: string): MaybePromise<Uint8Array | undefined> {
    const cached = this.#cache.find(key);
    if (cached) return cached === ABSENT ? undefined : cached.plaintext;
    return whenReady(this.#entry(key), (entry) => (entry === ABSENT ? undefined : entry.plaintext));
  }

  sizeOf(key: string): MaybePromise<number | undefined> {
    const cached = this.#cache.find(key);
    if (cached) return cached === ABSENT ? undefined : cached.plaintext.length;
    this.#keys.open();
    return whenReady(this.#deps.backend.get(key), (envelope) => envelope && plaintextLength(envelope));
  }

  ciphertextOf(key: string): MaybePromise<Uint8Array | undefined> {
    this.#keys.open();
    return this.#deps.backend.get(key);
  }

  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): MaybePromise<T | undefined> {
    const cached = this.#cache.find(key);
    // A search reads the records of other parts as plain JSON, which their owners must never get.
    if (cached?.parser === parse) return cached.parsed as T;
    return whenReady(cached ?? this.#entry(key), (entry): T | undefined => {
      if (entry === ABSENT) return undefined;
      if (entry.parser !== parse) {
        entry.parsed = parse(entry.plaintext);
        entry.parser = parse;
        this.#cache.grown(key, entry);
      }
      return entry.parsed as T;
    });
  }

  /**
   * Decrypts a value of this cluster that lies elsewhere, as in a snapshot.
   *
   * @param key under which it was stored
   * @throws BarrierError `wrong-key`, `corrupt`, `sealed`
   */
  openElsewhere(key: string, envelope: Uint8Array): MaybePromise<Uint8Array> {
    const plaintext = decrypt(this.#keys.open().keyring, key, envelope);
    return isWrappedEnvelope(envelope) ? this.#unwrapped(key, plaintext) : plaintext;
  }

  /**
   * Decrypts records of another state of this cluster with that state's own keyring: after a failover or a restore,
   * the present one may have other keys for the same terms.
   *
   * @throws BarrierError `corrupt`, `unopened`, `sealed`
   */
  async openRecordsOf(
    state: StoredKeys | undefined,
    records: ReadonlyMap<string, Uint8Array>,
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    const decrypted = this.#keys.withKeyringOf(state, (keyring) =>
      [...records].map(([key, envelope]) => ({ key, envelope, value: decrypt(keyring, key, envelope) })),
    );
    const opened = new Map<string, Uint8Array>();
    for (const { key, envelope, value } of decrypted)
      opened.set(key, isWrappedEnvelope(envelope) ? await this.#unwrapped(key, value) : value);
    return opened;
  }

  decryptRecord(key: string, envelope: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return this.#decryptRecord(this.#keys.open().keyring, key, envelope);
  }

  #decryptRecord(keyring: Keyring, key: string, envelope: Uint8Array): MaybePromise<Uint8Array | undefined> {
    const plaintext = decrypt(keyring, key, envelope);
    if (!isWrappedEnvelope(envelope)) return plaintext;
    return this.#wrap?.hasKeyOf(plaintext) ? this.#wrap.unwrap(key, plaintext) : undefined;
  }

  #unwrapped(key: string, wrapped: Uint8Array): MaybePromise<Uint8Array> {
    if (!this.#wrap)
      throw new BarrierError('unopened', `the value of "${key}" is seal-wrapped by a seal that is not configured`);
    return this.#wrap.unwrap(key, wrapped);
  }

  #entry(key: string): MaybePromise<CachedValue> {
    this.#keys.open();
    const generation = this.#generation;
    return timed(this.#deps, 'barrier.get', () =>
      whenReady(this.#deps.backend.get(key), (envelope) => this.#decrypted(key, envelope, generation)),
    );
  }

  #decrypted(key: string, envelope: Uint8Array | undefined, generation: number): MaybePromise<CachedValue> {
    const { keyring } = this.#keys.open();
    const { reloading } = this.#keys;
    if (reloading) return reloading.then(() => this.#decrypted(key, envelope, generation));
    if (envelope !== undefined && isWrappedEnvelope(envelope))
      return whenReady(this.#unwrapped(key, decrypt(keyring, key, envelope)), (plaintext) =>
        this.#kept(key, { plaintext }, generation),
      );
    return this.#kept(
      key,
      envelope === undefined ? ABSENT : { plaintext: decrypt(keyring, key, envelope) },
      generation,
    );
  }

  #kept(key: string, entry: CachedValue, generation: number): CachedValue {
    if (generation === this.#generation) this.#cache.keep(key, entry);
    return entry;
  }

  list(prefix: string, options?: ListOptions): MaybePromise<string[]> {
    this.#keys.open();
    return timed(this.#deps, 'barrier.list', () => this.#deps.backend.list(prefix, options));
  }

  keys(range: KeyRange): MaybePromise<string[]> {
    this.#keys.open();
    return this.#deps.backend.keys(range);
  }

  readBarrier(signal?: AbortSignal): MaybePromise<void> {
    return this.#deps.backend.readBarrier(signal);
  }

  epochForWrite(): Epoch | undefined {
    return this.#deps.backend.epochForWrite?.();
  }

  appliedIndex(): number {
    return this.#deps.backend.appliedIndex();
  }

  subscribe(listener: AppliedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Tells a value of the barrier's own whenever it was written, here or by another node, and this node is unsealed;
   * undefined where it is gone. One listener a key, which owns what it is told. A value that cannot be read seals the
   * node.
   */
  watch(key: string, told: (value: Uint8Array | undefined) => void): void {
    this.#keys.watch(key, told);
  }

  /** Tells the listener of a key what is stored now: what was there before the unsealing, nobody told it. */
  tell(key: string): MaybePromise<void> {
    return this.#keys.tell(key);
  }

  // ---- writing

  /**
   * Encrypts in slices what `write`, which cannot yield, would encrypt at once. A ciphertext counts against its key
   * when it is written: until then it does not leave the process.
   *
   * @throws BarrierError `sealed`
   */
  prepare(ops: readonly WriteOp[]): MaybePromise<void> {
    const { keyring } = this.#keys.open();
    const batch: PreparedBatch = { keyring, term: keyring.newest.term, sealed: [] };
    this.#prepared.set(ops, batch);
    const encrypt = (op: WriteOp): void => {
      // The seal wrap key may be replaced before the write, so its values are left to that.
      const isWanted = op.kind === 'put' && !this.#wrap?.covers(op.key) && this.#isCurrent(batch);
      batch.sealed.push(isWanted ? sealedOp(keyring, op.key, op.value, this.#deps.random) : undefined);
    };
    return whenReady(forEachSharing(ops, encrypt, RECORDS_PER_SLICE), () => ownTurn(ops.length * BYTES_PER_RECORD));
  }

  /** False once the key was rotated or the keyring replaced. @throws BarrierError `sealed` */
  #isCurrent({ keyring, term }: PreparedBatch): boolean {
    return keyring === this.#keys.open().keyring && term === keyring.newest.term;
  }

  write(batch: WriteBatch): Promise<WriteResult> {
    const { backend, random, encryptionsMax = ENCRYPTIONS_MAX } = this.#deps;
    let opened: OpenKeys;
    let ops: WriteOp[];
    try {
      opened = this.#keys.open();
      ops = this.#sealedOps(batch.ops, opened);
    } catch (error) {
      return Promise.reject(error as Error);
    }
    const { usage, keyring } = opened;
    for (const { kind } of ops) if (kind === 'put') usage.add(1);
    const note = usage.note();
    if (note) ops.push(sealedOp(keyring, KEY_USAGE_KEY, note, random));
    const wanted = this.#cache.beginWrite(batch.ops);
    const begunMs = this.#deps.clock.monotonicMs();
    const written = backend.write({ ops, epoch: batch.epoch });
    if (usage.used >= encryptionsMax) this.#keys.rotateBecauseUsed();
    return written.then(
      // The batch was applied in this turn. Until the cache is filled, reads go to the store.
      (result) =>
        whenReady(ownTurn(ops.length * BYTES_PER_RECORD), () => {
          this.#cache.endWrite(wanted, this.sealed ? undefined : result.index);
          this.#wrote(batch, begunMs);
          return result;
        }),
      (error: unknown) => {
        this.#cache.endWrite(wanted, undefined);
        if (note) usage.noteLost();
        throw error;
      },
    );
  }

  /** The store judges ciphertext. This one never leaves the process, so it does not use up the key. */
  refuseSize(ops: readonly WriteOp[]): StorageError | undefined {
    return this.#deps.backend.refuseSize(this.#sealedOps(ops, this.#keys.open()));
  }

  spaceShortage(bytes: number, scope?: 'cluster' | 'node'): SpaceShortage | undefined {
    return this.#deps.backend.spaceShortage?.(bytes, scope);
  }

  #sealedOps(ops: readonly WriteOp[], { keyring }: OpenKeys): WriteOp[] {
    const { random } = this.#deps;
    const wrap = this.#wrap;
    const prepared = this.#prepared.get(ops);
    this.#prepared.delete(ops);
    const sealed = prepared && this.#isCurrent(prepared) ? prepared.sealed : [];
    return ops.map((op, index) => {
      if (isBarrierKey(op.key)) throw new StorageError('conflict', 'this storage key is reserved for the barrier');
      if (op.kind === 'delete') return op;
      if (!wrap?.covers(op.key)) return sealed[index] ?? sealedOp(keyring, op.key, op.value, random);
      return sealedOp(keyring, op.key, wrap.wrap(op.key, op.value), random, true);
    });
  }

  #wrote({ ops }: WriteBatch, begunMs: number): void {
    const { meter, clock } = this.#deps;
    if (!meter) return;
    const tookMs = clock.monotonicMs() - begunMs;
    const puts = ops.filter(({ kind }) => kind === 'put').length;
    if (puts > 0) meter.times(puts).took('barrier.put', tookMs);
    if (puts < ops.length) meter.times(ops.length - puts).took('barrier.delete', tookMs);
  }

  close(): Promise<void> {
    this.#unsubscribe();
    this.seal();
    return this.#deps.backend.close();
  }

  // ---- following

  #applied(batch: AppliedBatch): void {
    this.#generation++;
    this.#cache.applied(batch);
    this.#keys.applied(batch);
    for (const listener of this.#listeners) listener(batch);
  }
}
