import { AesGcmBarrier, BarrierError } from '@coffer/barrier';
import type { SealStatus } from '@coffer/barrier';
import type { Router } from '@coffer/core-api';
import type { NodeStatus } from '@coffer/core-pipeline';
import { MountRouter } from '@coffer/core-router';
import { GenerateRoot, recoveryRawPath, recoveryTokenPaths, systemEngine } from '@coffer/core-system';
import type { RawStore, TokenForm } from '@coffer/core-system';
import { Secret, equalInConstantTime, sleep } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError, badRequest } from '@coffer/sdk';
import type { EngineType, RequestContext } from '@coffer/sdk';
import type { HaState } from '@coffer/storage';
import type { NodeParts } from '../node-parts.ts';
import { sealedSystemMount } from '../seals/sealed-mount.ts';
import { NodeSeal } from '../seals/node-seal.ts';
import type { SealParts } from '../seals/node-seal.ts';
import { RecoveryStore } from './recovery-store.ts';

/** What a node in recovery mode is made of. */
export interface RecoveryParts extends SealParts, Pick<NodeParts, 'backend' | 'othersWrite' | 'raft'> {}

const RECOVERY_TOKEN: TokenForm = { prefix: 'hvr.', length: 28 };

/**
 * A node for repairs of a storage from which no node can serve. Key shares open the barrier and make one token, which
 * lives in this process and opens `sys/raw`. No service is made, and no mount, lease, policy or audit device is read.
 */
export class RecoveryNode implements NodeStatus {
  readonly sealedRouter: Router;
  readonly #parts: RecoveryParts;
  readonly #barrier: AesGcmBarrier;
  readonly #seal: NodeSeal;
  readonly #store: RecoveryStore;
  #token: Secret<string> | undefined;

  constructor(parts: RecoveryParts) {
    const { backend, ha, clock, random, log, othersWrite = false } = parts;
    this.#parts = parts;
    // Nothing is cached: this node does not hear of what others write.
    const barrierParts = { backend, ha, clock, random, othersWrite, cacheBytesMax: 1 };
    this.#barrier = new AesGcmBarrier({ ...barrierParts, log: log.named('barrier') });
    // Its keeper is never started: key services alone do not unseal this node.
    this.#seal = new NodeSeal(parts, this.#barrier, backend, {
      leads: () => false,
      unsealWith: () => Promise.reject(new RequestError('sealed')),
    });
    this.#store = new RecoveryStore({ ...parts, log: log.named('recovery') }, this.#barrier);
    const attempts = this.#attempts();
    const paths = [
      ...recoveryTokenPaths({ generateRoot: () => attempts }),
      recoveryRawPath((context) => this.#storeOf(context)),
    ];
    const router = new MountRouter();
    router.add(sealedSystemMount(systemEngine(paths) as EngineType));
    this.sealedRouter = router;
  }

  #attempts(): GenerateRoot {
    const { random, clock, log } = this.#parts;
    const { manager } = this.#seal;
    return new GenerateRoot({
      seal: { status: () => this.#sealStatus(), verifyKey: (key) => this.#unseal(key) },
      random,
      clock,
      form: RECOVERY_TOKEN,
      // Strangers would have the key service asked with each few shares that they make up.
      isWrong: async (share) => (await manager.shareHashes()) !== undefined && !(await manager.knows(share)),
      refuseStart: () => {
        if (this.#token) throw badRequest('attempted to generate recovery operation token when already unsealed');
      },
      createRootToken: async (id) => {
        await this.#applyLog();
        this.#token = new Secret(id);
        log.warn('generated a recovery token; it can read and write all storage until this server stops');
      },
    });
  }

  async #sealStatus(): Promise<SealStatus> {
    const status = await this.#seal.manager.status();
    if (!status.initialized) throw new RequestError('not-initialized');
    return status;
  }

  /** @returns whether the key is the one that this storage's shares make up */
  async #unseal(key: Secret<Uint8Array>): Promise<boolean> {
    const { manager } = this.#seal;
    if (!this.#barrier.sealed) return manager.verifyKey(key);
    try {
      await manager.unsealByShared(new Secret(new Uint8Array(key.reveal())));
      return true;
    } catch (error) {
      if (error instanceof BarrierError && error.code === 'wrong-key') return false;
      throw error;
    }
  }

  /** After `raft/peers.json` the end of the log counts only once this node has led. A full disk forbids no read. */
  async #applyLog(): Promise<void> {
    if (!this.#parts.raft || this.#hasOtherMembers()) return;
    await this.#store
      .whileLeading(() => Promise.resolve())
      .catch((error: unknown) =>
        this.#parts.log.warn('this node cannot become the leader: reads may miss the latest writes', { error }),
      );
  }

  #hasOtherMembers(): boolean {
    return (this.#parts.raft?.configuration().servers ?? []).some(
      ({ nodeId }) => nodeId !== this.#parts.ha.self.nodeId,
    );
  }

  /** @throws RequestError `permission-denied` */
  #storeOf({ request, warn }: RequestContext): RawStore {
    if (!this.isToken(request.token)) throw new RequestError('permission-denied');
    const store = this.#store;
    if (!this.#hasOtherMembers()) return store;
    // Only beside what was found: a warning alone would make a 200 of a 404.
    const warned = <T>(found: T, isThere: boolean): T => {
      if (isThere) warn('reading the local data of one node: other nodes may have newer values');
      return found;
    };
    return {
      isRoot: store.isRoot,
      get: (key) => store.get(key).then((value) => warned(value, value !== undefined)),
      list: (prefix) => store.list(prefix).then((names) => warned(names, names.length > 0)),
      set: (key, value) => store.set(key, value),
    };
  }

  /** Logs what people need to choose the member that goes on alone: one that is behind loses acknowledged writes. */
  logDisk(): void {
    if (!this.#parts.raft || !this.#hasOtherMembers()) return;
    const { logLastTerm: term, logLastIndex: index, disk } = this.#parts.raft.storageStatus();
    this.#parts.log.warn(
      'last Raft log entry on this node; repair the node with the highest term, then the highest index',
      { term, index, disk },
    );
  }

  /** Whether it is the recovery token. */
  isToken(token: Secret<string> | undefined): boolean {
    return !!token && !!this.#token && equalInConstantTime(token.reveal(), this.#token.reveal());
  }

  async initialized(): Promise<boolean> {
    return (await this.#seal.manager.status()).initialized;
  }

  services(): undefined {
    return undefined;
  }

  /** For the pipeline, which is to send nothing to another node. */
  ha(): HaState {
    return { role: 'active', epoch: 0, sinceMs: 0 };
  }

  haChange(waitMs: number): Promise<void> {
    return sleep(this.#parts.clock, waitMs, NEVER_ABORTED);
  }

  /** Forgets token and keys, and closes the storage. */
  async close(): Promise<void> {
    this.#token = undefined;
    await this.#seal.keeper.stop();
    await this.#parts.cluster?.disconnect();
    this.#seal.manager.seal();
    await this.#barrier.close();
  }
}
