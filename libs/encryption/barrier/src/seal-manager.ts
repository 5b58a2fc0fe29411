import { Secret, whenReady, wipe } from '@coffer/kernel';
import type { Clock, MaybePromise, Random } from '@coffer/kernel';
import type { Backend, HaCoordinator } from '@coffer/storage';
import type { AesGcmBarrier } from './aes-gcm-barrier.ts';
import {
  RECOVERY_KEY_KEY,
  ROOT_KEY_KEY,
  SEAL_CONFIG_KEY,
  SEAL_KEY_COPY_KEY,
  SHARE_CHECKS_KEY,
} from './barrier-keys.ts';
import { BarrierError } from './barrier.ts';
import type { ExpectedCluster, InitRequest, SealKey, SealStatus } from './barrier.ts';
import { openEnvelope } from './envelope.ts';
import { Founding } from './founding.ts';
import { HeldSealKey } from './held-seal-key.ts';
import { KeptShares } from './kept-shares.ts';
import type { ShareJudge } from './kept-shares.ts';
import type { KeyGuard } from './key-guard.ts';
import type { StoredKeys } from './key-holder.ts';
import { makeGuardedShares, makeShares } from './new-shares.ts';
import { fingerprintOf } from './pgp.ts';
import { NO_RECOVERY_KEY, isRecoveryKey, openRecovery } from './recovery-key.ts';
import { SealChanges } from './seal-changes.ts';
import { checkSealConfig, decodeSealConfig } from './seal-config.ts';
import type { SealConfig, WrappedKey } from './seal-config.ts';
import { SealWrap } from './seal-wrap.ts';
import { boundHashes, shareCheck } from './share-checks.ts';
import { MISFIT, ShareCollector, checkShareLength } from './share-collector.ts';

export interface SealManagerDeps {
  readonly barrier: AesGcmBarrier;
  /** The store below the barrier: what a sealed node reads is not encrypted by the barrier. */
  readonly backend: Backend;
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly random: Random;
  readonly clock: Clock;
  /** Left out: nothing but people guards the seal's key. */
  readonly guard?: KeyGuard;
  /** See `SealWrapDeps.wrapsNothing`. */
  readonly wrapsNothing?: boolean;
}

/** Of a member that was away, or a node that waits to join, and found nobody to tell it of new shares. */
const UNTOLD = 'if the cluster was rekeyed while this node was down, this node must be able to reach the active node';

interface ExpectedJoin {
  readonly config: SealConfig;
  readonly shareHashes: Uint8Array | undefined;
  readonly proof: Uint8Array;
  readonly join: (key: SealKey) => Promise<void>;
}

/**
 * Initialisation, unsealing and sealing of one node. Shares are Shamir's over GF(2^8) (CACM 22/11, 1979) in constant
 * time, in Vault's wire form: the share's bytes followed by its x coordinate.
 */
export class SealManager {
  readonly #deps: SealManagerDeps;
  readonly #collector: ShareCollector;
  readonly #kept: KeptShares;
  readonly #key: HeldSealKey;
  /** Changes of how the seal's key is guarded. */
  readonly changes: SealChanges;
  /** Values that the seal encrypts a second time. */
  readonly wrap: SealWrap;
  /** The seal as the cluster has it: of one to join, or of this node's own, where others changed it meanwhile. */
  #expected: ExpectedJoin | undefined;
  /** That of the shares that are collected, where it is not the one on the disk. */
  #changed: SealConfig | undefined;
  /** Of a node that was unsealed to migrate: it may become the seal's key. */
  #recoveryKey: Secret<Uint8Array> | undefined;

  constructor(deps: SealManagerDeps) {
    this.#deps = deps;
    this.#collector = new ShareCollector(deps.random, deps.clock);
    this.#kept = new KeptShares(deps.clock);
    this.#key = new HeldSealKey(deps.random);
    // Another node changed the shares: this one needs the new key to let others join once it is active.
    deps.barrier.watch(SEAL_KEY_COPY_KEY, (copy) => {
      if (copy && this.#key.learn(copy)) this.#forgetRecoveryKey();
    });
    this.wrap = new SealWrap(deps);
    this.changes = new SealChanges({
      ...deps,
      key: this.#key,
      wrap: this.wrap,
      config: () => this.config(),
      shareHashes: () => this.shareHashes(),
      changed: () => this.#forgetShares(),
    });
  }

  status(): MaybePromise<SealStatus> {
    const { guard, barrier } = this.#deps;
    return whenReady(this.config(), (config): SealStatus => {
      const migration = config !== undefined && guard?.isLeft(config) === true;
      const isAsStored = config !== undefined && !migration;
      return {
        type: (isAsStored ? config.type : guard?.type) ?? 'shamir',
        initialized: config !== undefined,
        sealed: barrier.sealed,
        threshold: (this.#changed ?? config)?.threshold ?? 0,
        shares: (this.#changed ?? config)?.shares ?? 0,
        progress: this.#collector.progress,
        nonce: this.#collector.nonce,
        recoverySeal: isAsStored ? config.wrapped !== undefined : guard?.type !== undefined,
        ...(this.changes.isKnownToLackRecoveryKey && { lacksRecoveryKey: true }),
        migration,
      };
    });
  }

  /**
   * Makes the keys and shares of a new cluster; writes nothing yet. All PGP keys are tried.
   *
   * @throws BarrierError `invalid-config` (says which field and what was expected), `guard-away`
   */
  async found(request: InitRequest): Promise<Founding> {
    const { random, guard } = this.#deps;
    const { secretShares: shares, secretThreshold: threshold, pgpKeys, rootTokenPgpKey } = request;
    const wanted = { shares, threshold, pgpKeys };
    const isGuarded = guard?.type !== undefined;
    if (!isGuarded) checkSealConfig(shares, threshold, pgpKeys);
    if (rootTokenPgpKey !== undefined) await fingerprintOf(rootTokenPgpKey);
    const made = isGuarded ? await makeGuardedShares(wanted, guard, random) : await makeShares(wanted, random);
    // The recovery key: its shares are handed out, and the store gets a digest.
    if (made.sharedKey !== made.sealKey) wipe(made.sharedKey.reveal());
    const wrapKeys = isGuarded ? await this.wrap.found(guard) : undefined;
    const recovery = isGuarded && request.withoutRecoveryKey ? NO_RECOVERY_KEY : made.recovery;
    return new Founding(this.#deps, { ...made, recovery, wrapKeys }, () => this.#key.use(made.sealKey));
  }

  /** Whether a key that shares made up is the one that they are of: the seal's, or the recovery key. */
  async verifyKey(key: Secret<Uint8Array>): Promise<boolean> {
    const config = await this.config();
    if (config?.wrapped) return this.#key.current !== undefined && this.#isRecoveryKey(key, this.#key.current);
    try {
      wipe((await this.#rootKeyBy(key)).reveal());
      return true;
    } catch (error) {
      if (error instanceof BarrierError && error.code === 'wrong-key') return false;
      throw error;
    }
  }

  async #isRecoveryKey(key: Secret<Uint8Array>, sealKey: Secret<Uint8Array>): Promise<boolean> {
    const stored = await this.#deps.backend.get(RECOVERY_KEY_KEY);
    return stored !== undefined && isRecoveryKey(key, openRecovery(stored, sealKey));
  }

  /**
   * Adds a share. Unseals the barrier as soon as there are enough right ones, whatever others were given between them;
   * that may be before the attempt's progress says so.
   *
   * Shares of the recovery key prove who has them; the key services open the seal's key then.
   *
   * @param source the address that it came from
   * @param migrates whether the node is to change how the key is guarded once it leads
   * @throws BarrierError `invalid-share`, `wrong-key` (the attempt begins anew), `not-initialized`, `guard-away`
   */
  async unseal(share: Secret<Uint8Array>, source: string, migrates = false): Promise<SealStatus> {
    const stored = await this.config();
    if (!stored) throw new BarrierError('not-initialized', 'Vault is not initialized');
    if (!this.#deps.barrier.sealed) return this.status();
    const { wrapped } = stored;
    const known = wrapped ? await this.#recoveryJudge() : await this.#shareJudge();
    const changed = wrapped ? undefined : this.#changedSeal(share, known);
    this.#changed = changed?.config;
    const { config, judge } = changed ?? { config: stored, judge: known };
    checkShareLength(share.reveal(), config);
    const fitting = this.#kept.add(share.reveal(), source, config, judge);
    // The attempt is over, whatever comes of it.
    if (fitting) this.#collector.reset();
    const key = fitting ?? this.#collector.add(share, config);
    const isKnownWrong = !fitting && judge.isShare && (config.threshold > 1 || !judge.isShare(share.reveal()));
    if (key && wrapped && isKnownWrong) {
      // Strangers would have the key service asked with each few shares that they make up.
      wipe(key.reveal());
      throw new BarrierError('wrong-key', MISFIT);
    }
    if (key) await (wrapped ? this.#recover(key, wrapped, migrates) : this.#unsealWith(key));
    return this.status();
  }

  /** Unseals with the key that a service has opened. @throws BarrierError `wrong-key` for another cluster's */
  async unsealWith(sealKey: Secret<Uint8Array>): Promise<void> {
    if (this.#deps.barrier.sealed) await this.#unsealWith(sealKey);
    else wipe(sealKey.reveal());
  }

  /**
   * Unseals with a key that shares made up elsewhere: the seal's, or the recovery key. It is this manager's afterwards.
   *
   * @throws BarrierError `wrong-key`, `guard-away`
   */
  async unsealByShared(key: Secret<Uint8Array>): Promise<void> {
    const wrapped = (await this.config())?.wrapped;
    await (wrapped ? this.#recover(key, wrapped, false) : this.#unsealWith(key));
  }

  async #recover(key: Secret<Uint8Array>, wrapped: readonly WrappedKey[], migrates: boolean): Promise<void> {
    const { guard, backend } = this.#deps;
    let isKept = false;
    let sealKey: Secret<Uint8Array> | undefined;
    try {
      if (!guard || !(await backend.get(SEAL_CONFIG_KEY)))
        throw new BarrierError(
          'invalid-config',
          'this node joins its cluster with auto-unseal, and needs no recovery keys',
        );
      sealKey = await guard.unwrap(wrapped);
      if (!(await this.#isRecoveryKey(key, sealKey))) throw new BarrierError('wrong-key', MISFIT);
      await this.#unsealWith(sealKey);
      isKept = migrates;
    } catch (error) {
      wipe(sealKey?.reveal());
      throw error;
    } finally {
      if (!isKept) wipe(key.reveal());
    }
    if (isKept) this.#recoveryKey = key;
  }

  /** Right shares are known one by one; the key that they make up is judged with that of the seal. */
  async #recoveryJudge(): Promise<ShareJudge> {
    const hashes = await this.shareHashes();
    return { isShare: hashes && shareCheck(hashes), fits: () => hashes !== undefined };
  }

  /** Gives the seal's key to who is to guard it by the configuration; see `SealChanges.migrate`. */
  async migrate(): Promise<void> {
    await this.changes.migrate(this.#recoveryKey);
    this.#forgetRecoveryKey();
    // The former seal opened the keys of then: what is written from now on has another one.
    await this.#deps.barrier.rotate();
  }

  #forgetRecoveryKey(): void {
    wipe(this.#recoveryKey?.reveal());
    this.#recoveryKey = undefined;
  }

  async #shareJudge(): Promise<ShareJudge> {
    const rootKey = await this.#deps.backend.get(ROOT_KEY_KEY);
    if (this.#expected && !rootKey) return this.#expectedJudge(this.#expected);
    const hashes = await this.shareHashes();
    return {
      isShare: hashes && shareCheck(hashes),
      fits: (key) => rootKey !== undefined && opens(() => openEnvelope(key.reveal(), ROOT_KEY_KEY, rootKey)),
    };
  }

  #expectedJudge({ shareHashes, proof }: ExpectedJoin): ShareJudge {
    return {
      isShare: shareHashes && shareCheck(shareHashes),
      fits: (key) => opens(() => this.#key.bound(key, 'coffer/join').decrypt(proof)),
    };
  }

  /** The cluster's present seal, for a share that is of it and not of the one on this disk. */
  #changedSeal(
    share: Secret<Uint8Array>,
    known: ShareJudge,
  ): { readonly config: SealConfig; readonly judge: ShareJudge } | undefined {
    const expected = this.#expected;
    if (!expected || expected.config.wrapped || known.isShare?.(share.reveal())) return undefined;
    const judge = this.#expectedJudge(expected);
    return judge.isShare?.(share.reveal()) ? { config: expected.config, judge } : undefined;
  }

  /**
   * Whether a share is of the seal on this disk, or of the cluster to join. If not, the cluster may have another one
   * since: see `expectJoin`.
   */
  async knows(share: Secret<Uint8Array>): Promise<boolean> {
    const { isShare } = await this.#shareJudge();
    return isShare?.(share.reveal()) === true;
  }

  #forgetShares(): void {
    this.#changed = undefined;
    this.#collector.reset();
    this.#kept.wipe();
  }

  async #unsealWith(sealKey: Secret<Uint8Array>): Promise<void> {
    try {
      const expected = this.#expected;
      const stored = await this.#deps.backend.get(ROOT_KEY_KEY);
      // What is on this disk goes first: who answers for the cluster proves nothing by that. With a key service he
      // might have encrypted a key of his own: a member's state is never given up for that.
      if (
        expected &&
        !(stored && expected.config.wrapped) &&
        !(stored && opens(() => openEnvelope(sealKey.reveal(), ROOT_KEY_KEY, stored)))
      ) {
        // Strangers could otherwise use up the requests that a leader takes from this node.
        if (!this.#expectedJudge(expected).fits(sealKey))
          throw new BarrierError('wrong-key', stored ? MISFIT : `${MISFIT}; ${UNTOLD}`);
        await expected.join(this.#key.bound(sealKey, 'coffer/join'));
      }
      const rootKey = await this.#rootKeyBy(sealKey);
      await this.#deps.barrier.unseal(rootKey);
      wipe(rootKey.reveal());
      await this.wrap.load();
    } catch (error) {
      wipe(sealKey.reveal());
      throw error;
    }
    this.#key.use(sealKey);
    this.#expected = undefined;
    this.#forgetShares();
  }

  async #rootKeyBy(sealKey: Secret<Uint8Array>): Promise<Secret<Uint8Array>> {
    const stored = await this.#deps.backend.get(ROOT_KEY_KEY);
    if (!stored) throw new BarrierError('corrupt', 'the root key is missing from storage');
    try {
      return new Secret(openEnvelope(sealKey.reveal(), ROOT_KEY_KEY, stored));
    } catch (cause) {
      if (!(cause instanceof BarrierError) || cause.code !== 'wrong-key') throw cause;
      throw new BarrierError('wrong-key', this.#expected ? MISFIT : `${MISFIT}; ${UNTOLD}`, { cause });
    }
  }

  /** Discards all shares that were given. */
  resetUnseal(): void {
    this.#forgetShares();
  }

  seal(): void {
    this.#forgetShares();
    this.#forgetRecoveryKey();
    this.#key.giveUp();
    this.wrap.wipe();
    this.#deps.barrier.seal();
  }

  /**
   * For a node that is about to join a cluster, and for a sealed member whose disk may be behind: collects shares for
   * that cluster's seal configuration (as its leader sent it); when the threshold is met, `join` is called with the
   * seal's key, brings the cluster's state to this disk, and the barrier is unsealed from there. Where `join` fails,
   * its error reaches the unsealing client, and shares are given again. What fits the seal on the disk needs no `join`.
   */
  expectJoin(cluster: ExpectedCluster, join: (sealer: SealKey) => Promise<void>): void {
    const { sealConfig, shareHashes, proof } = cluster;
    this.#expected = { config: decodeSealConfig(sealConfig), shareHashes, proof, join };
  }

  /** What `expectJoin` was told last. */
  get expected(): SealConfig | undefined {
    return this.#expected?.config;
  }

  /** The stored seal configuration, for joiners. */
  sealConfig(): MaybePromise<Uint8Array | undefined> {
    return this.#deps.backend.get(SEAL_CONFIG_KEY);
  }

  /**
   * Hashes of the shares, for joiners: by them a node tells right shares from wrong ones. No secret. Undefined:
   * unknown.
   */
  async shareHashes(): Promise<Uint8Array | undefined> {
    const { backend } = this.#deps;
    return boundHashes(await backend.get(SHARE_CHECKS_KEY), await backend.get(ROOT_KEY_KEY));
  }

  /** The seal's key, while unsealed. */
  sealKey(): SealKey | undefined {
    return this.#key.for('coffer/join');
  }

  /** The seal's key for archives of snapshots, while unsealed: who has it has the present shares. */
  snapshotKey(): SealKey | undefined {
    return this.#key.for('coffer/snapshot');
  }

  /**
   * Decrypts the checksums of a snapshot with the seal key that it was saved under: the current one, or else the copy
   * in the snapshot, which only a cluster that shares its data keys can decrypt.
   *
   * @throws BarrierError `wrong-key`, `corrupt`, `sealed`
   */
  openSnapshotSums(state: StoredKeys | undefined, sealed: Uint8Array): Uint8Array {
    const current = this.snapshotKey();
    if (!current) throw new BarrierError('sealed', 'Vault is sealed');
    if (!state?.sealKeyCopy || opens(() => current.decrypt(sealed))) return current.decrypt(sealed);
    const key = this.#deps.barrier.decryptFrom(state, SEAL_KEY_COPY_KEY, state.sealKeyCopy);
    try {
      return this.#key.bound(new Secret(key), 'coffer/snapshot').decrypt(sealed);
    } finally {
      wipe(key);
    }
  }

  /** Undefined while there is no cluster, here or to join. @throws BarrierError `corrupt` */
  config(): MaybePromise<SealConfig | undefined> {
    return whenReady(this.#deps.backend.get(SEAL_CONFIG_KEY), (stored) =>
      stored ? decodeSealConfig(stored) : this.#expected?.config,
    );
  }
}

/** Whether a key opens something. */
function opens(open: () => Uint8Array): boolean {
  try {
    wipe(open());
    return true;
  } catch (error) {
    if (error instanceof BarrierError) return false;
    throw error;
  }
}
