import { SerialQueue, assert } from '@coffer/kernel';
import type { MaybePromise, Secret } from '@coffer/kernel';
import { AesGcmBarrier } from '@coffer/barrier';
import type { InitRequest, SealManager, SealStatus } from '@coffer/barrier';
import type { ClusterPauses, Router } from '@coffer/core-api';
import { NodeNamespaces } from '@coffer/core-namespaces';
import type { FormatGate, NodeStatus, ReplicationGate } from '@coffer/core-pipeline';
import { isTallyRecord } from '@coffer/core-records';
import { MountRouter } from '@coffer/core-router';
import { workOfParts } from '@coffer/core-parts';
import { CorsSettings, readUiHeaders, systemEngine } from '@coffer/core-system';
import type { HaNode, LeaderStatus, NodeOperations, RestoreResult, StorageTrouble } from '@coffer/core-system';
import { timed } from '@coffer/metrics';
import { unconfirmedOf } from '@coffer/replication';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import type { Backend, HaState } from '@coffer/storage';
import { SigningCheck } from './cluster/signing-check.ts';
import { conditionOfStatus } from './cluster/storage.conditions.ts';
import { PartCalls } from './forwarding/part-calls.ts';
import type { NodeSnapshots, RestorableNode } from './snapshots/cluster-snapshots.ts';
import type { ClusterInfo } from './cluster/cluster-info.ts';
import { ClusterConditions } from './conditions/cluster-conditions.ts';
import { ConditionMonitor } from './conditions/condition-monitor.ts';
import { coreBackend } from './core-backend.ts';
import { foundCluster } from './cluster/found-cluster.ts';
import type { FoundedCluster } from './cluster/found-cluster.ts';
import { clearFreedMemorySoon } from './seals/freed-memory.ts';
import { KeyCeremonies } from './seals/key-ceremonies.ts';
import { NodeIntrospection } from './monitoring/node-introspection.ts';
import type { NodeParts } from './node-parts.ts';
import { haNodes, leaderStatus } from './monitoring/node-report.ts';
import { NodeSeal } from './seals/node-seal.ts';
import { knownFormat } from './snapshots/known-format.ts';
import { NO_RECORDS } from './replication/stored-records.ts';
import { restoreSite } from './snapshots/site-restore.ts';
import type { ReceivedSnapshot } from './snapshots/site-restore.ts';
import { sealedSystemMount } from './seals/sealed-mount.ts';
import { OffLoopPools } from './off-loop-pools.ts';
import { NodeReplication } from './replication/node-replication.ts';
import type { SiteHandler } from './replication/node-replication.ts';
import { REQUEST_CALL } from './replication/serving-secondary.ts';
import { ServiceLifecycle } from './service-lifecycle.ts';
import type { NodeServices } from './services.ts';
import { StateReplacement } from './snapshots/state-replacement.ts';
import type { ReplaceableNode } from './snapshots/state-replacement.ts';
import { systemPaths } from './system-paths.ts';
import { checkRestorable } from './upgrade/check-restorable.ts';
import { refuseOldSetting } from './upgrade/compatibility-guard.ts';
import { BUILD_DATE, VERSION } from './version.ts';

/**
 * One node: its life between sealed, standby and active. It is what `sys/` speaks for and what the pipeline asks. All
 * changes of state are made one after the other.
 */
export class CofferNode implements NodeOperations, NodeStatus {
  readonly version = VERSION;
  readonly buildDate = BUILD_DATE;
  readonly namespaces: NodeNamespaces = new NodeNamespaces(
    () => this.#life.current?.namespaces,
    () => this.sealedRouter,
  );
  readonly sealedRouter: Router;
  readonly introspection: NodeIntrospection;
  readonly conditions: ConditionMonitor;
  readonly #parts: NodeParts;
  readonly #barrier: AesGcmBarrier;
  readonly #seal: SealManager;
  readonly sealServices: NodeSeal;
  readonly attempts: KeyCeremonies;
  readonly #life: ServiceLifecycle;
  readonly #replication: NodeReplication | undefined;
  readonly #offLoop: OffLoopPools;
  readonly #systemEngine: EngineType;
  readonly #snapshots: NodeSnapshots | undefined;
  readonly #unsubscribe: () => void;
  #ending = false;
  readonly #replacement: StateReplacement;
  readonly #turns = new SerialQueue();

  constructor(parts: NodeParts) {
    const { ha, clock, random, log, meter, cacheBytesMax } = parts;
    const backend = coreBackend(parts.backend, (batch) => this.#replication?.write(batch));
    this.#parts = parts;
    this.#offLoop = new OffLoopPools(clock, parts.replaceWork);
    this.#barrier = new AesGcmBarrier({
      backend,
      ha,
      clock,
      random,
      log: log.named('barrier'),
      cacheBytesMax,
      isUncached: isTallyRecord,
      othersWrite: parts.othersWrite ?? false,
      lost: () => this.#sealLost(),
      meter,
    });
    this.sealServices = new NodeSeal(parts, this.#barrier, backend, {
      leads: () => this.ha().role === 'active',
      unsealWith: (key) => this.#unsealing(() => this.#seal.unsealWith(key)),
    });
    this.#seal = this.sealServices.manager;
    this.attempts = new KeyCeremonies(this.#seal, { random, clock }, () => this.#life.unsealed());
    this.#replication = this.#replicated();
    this.#life = new ServiceLifecycle({
      parts,
      replication: this.#replication,
      barrier: this.#barrier,
      offLoop: this.#offLoop,
      systemEngine: () => this.#systemEngine,
      snapshots: () => this.#snapshots,
      resigned: () => {
        this.attempts.drop();
        parts.importJobs?.stop();
      },
      follow: () => this.#turns.take(() => this.#life.follow()),
      seal: () => this.#turns.take(() => this.#sealNow()),
    });
    this.#replacement = new StateReplacement(this.#replaceable());
    this.#snapshots = parts.snapshots?.(this.#restorable());
    const subject = { node: this, parts, life: this.#life, snapshots: this.#snapshots };
    this.conditions = new ConditionMonitor(subject);
    const sources = [this.sealServices, this.conditions];
    this.introspection = new NodeIntrospection(parts, this.#life, this.#snapshots, this.#barrier, sources);
    this.#systemEngine = systemEngine(
      systemPaths(this, () => this.#life.unsealed(), {
        ...parts,
        formats: this.#life.formats,
        introspection: this.introspection,
        conditions: new ClusterConditions(subject, this.conditions),
        clockHold: this.#life.clockHold,
        snapshots: this.#snapshots,
        decryptionCheck: this.#life.decryptionCheck,
        replication: this.#replication,
      }),
      {
        barrier: () => this.#barrier,
        version: VERSION,
        buildDate: BUILD_DATE,
        ...workOfParts(() => this.#life.unsealed()),
      },
    ) as EngineType;
    const router = new MountRouter();
    router.add(sealedSystemMount(this.#systemEngine));
    this.sealedRouter = router;
    this.#unsubscribe = this.#followStore(backend);
  }

  get storageType(): string {
    return this.#parts.declaredStorageType ?? this.#parts.backend.kind;
  }

  #isDrSecondary(): boolean {
    return this.replicationMode() === 'secondary' && this.performanceMode() === 'disabled';
  }

  #signingCheck(): SigningCheck {
    const { ha, forward, cluster, clock, log } = this.#parts;
    return new SigningCheck({
      ha,
      clock,
      log: log.named('managed-keys'),
      nodes: new PartCalls(ha, forward, cluster, clock),
      faults: () => (this.#isDrSecondary() ? undefined : this.#life.current?.managedKeys.faults),
      mayLead: () => (cluster?.isVoter?.() ?? true) && !this.#ending && !this.auditFault() && !this.storageTrouble(),
    });
  }

  /** @returns what ends it */
  #followStore(backend: Backend): () => void {
    const { ha, cluster } = this.#parts;
    const unfollowHa = ha.onChange((state) => this.#haChanged(state));
    // After the barrier's own: it has followed the keys by then, or sealed itself.
    const unfollowState = backend.subscribe(({ everything }) => {
      if (everything) this.#replacement.replaced();
    });
    cluster?.serveJoins?.(this.#seal, this.#life.formats);
    cluster?.onRemoved?.(() => this.#wasRemoved());
    const signing = this.#signingCheck();
    ha.unfitWhile?.(() => this.auditFault() ?? signing.fault() ?? this.#life.window.unfitReason);
    return (): void => {
      unfollowHa();
      unfollowState();
    };
  }

  #replicated(): NodeReplication | undefined {
    const { replication, log } = this.#parts;
    if (!replication) return undefined;
    return new NodeReplication({
      ...this.#parts,
      ...replication,
      log: log.named('replication'),
      barrier: this.#barrier,
      seal: this.#seal,
      services: () => this.#life.current,
      formats: () => this.#life.formats,
      snapshots: () => this.#snapshots,
      auditFault: () => this.auditFault(),
      follow: () => this.#turns.take(() => this.#life.follow()),
    });
  }

  #replaceable(): ReplaceableNode {
    const { clock, log, cluster, othersWrite = false } = this.#parts;
    return {
      turns: this.#turns,
      clock,
      log,
      isShared: othersWrite,
      serves: () => this.#life.current !== undefined,
      sealed: () => this.#barrier.sealed,
      hasLostData: async () => cluster?.hasLostData?.() ?? false,
      cutOff: () => this.#life.current?.transactor.close(),
      stopServices: () => this.#life.stop(),
      startServices: () => this.#life.start(),
      seal: () => this.#seal.seal(),
      wake: () => this.#life.wakeWaiters(),
      leave: async () => cluster?.leaveRestored?.(),
    };
  }

  #restorable(): RestorableNode {
    return {
      sealKey: () => this.#seal.snapshotKey(),
      openSums: (state, sealed) => this.#seal.openSnapshotSums(state, sealed),
      restoring: (snapshot) => this.#restore(snapshot),
      formats: this.#life.formats,
      stateCluster: () => this.#life.info?.id,
      replication: () => this.#replication?.records ?? NO_RECORDS,
      decrypter: this.#barrier,
      decrypt: (state, records) => this.#barrier.openRecordsOf(state, records),
    };
  }

  /** Resolves when this node serves that state, or has sealed itself. The members go on trusting each other. */
  async #restore(snapshot: ReceivedSnapshot): Promise<RestoreResult> {
    const { cluster, backend: storage } = this.#parts;
    const services = this.#life.current;
    const system = services?.router.mount(ROOT_NAMESPACE, 'sys/');
    if (!services || !system) throw new RequestError('sealed');
    const { transactor } = services;
    const caution = await checkRestorable(this.#life.window, this.#barrier, snapshot);
    const replication = this.#replication;
    assert(replication !== undefined, 'storage that has snapshots can be replicated');
    const target = { storage, barrier: this.#barrier, seal: this.sealServices, systemPrefix: system.storagePrefix };
    const withRole = (role: ReadonlyMap<string, Uint8Array>): Promise<RestoreResult> =>
      restoreSite(
        { ...target, transactor, comparison: { ...replication.deps, clock: this.#life.clockHold.clock }, role },
        snapshot,
      );
    const withCaution = (result: RestoreResult): RestoreResult => ({
      ...result,
      warning: [result.warning, caution].filter(Boolean).join(' '),
    });
    const format = knownFormat(snapshot.meta.Format);
    if (!snapshot.install) return withCaution(await withRole(new Map(replication.restoredRole(format))));
    const restore = (): Promise<RestoreResult> => replication.keepingRole(format, withRole);
    const result = await (cluster?.keepAuthority?.(restore) ?? restore());
    const wasSealed = this.#barrier.sealed;
    if (wasSealed) await cluster?.confirmRestored?.();
    await this.#replacement.served;
    if (wasSealed) return withCaution(result);
    if (!this.#life.current)
      return { isUsable: false, warning: 'The active node failed to load the restored data, and sealed. See its log.' };
    if (this.#life.window.isDataOld)
      return { isUsable: false, warning: "The restored data is not migrated yet. See the active node's log." };
    return this.#life.revocations?.report(result) ?? result;
  }

  // ---- What the pipeline asks (NodeStatus)

  async initialized(): Promise<boolean> {
    const status = await this.sealStatus();
    return status.initialized;
  }

  services(): NodeServices | undefined {
    return this.#life.current;
  }

  replacing(): boolean {
    return this.#replacement.underWay;
  }

  isRestoring(): boolean {
    return this.#replacement.underWay || this.#life.revocations?.isPending === true;
  }

  ha(): HaState {
    return this.#life.ha();
  }

  replicationGate(): ReplicationGate | undefined {
    return this.#replication?.gate;
  }

  get formats(): FormatGate {
    return this.#life.formats;
  }

  unservedReason(): string | undefined {
    return this.#life.unservedReason;
  }

  knowsTime(): boolean {
    return this.#parts.ha.knowsTime?.() ?? true;
  }

  storageCondition(): string | undefined {
    return conditionOfStatus(this.storageTrouble()?.status) ?? this.#life.revocations?.blockedBy;
  }

  isDamaged(): boolean {
    return this.#parts.ha.isDamaged?.() ?? false;
  }

  haChange(waitMs: number): Promise<void> {
    return this.#life.haChange(waitMs);
  }

  // ---- What `sys/` tells and asks (NodeOperations)

  sealStatus(): MaybePromise<SealStatus> {
    return this.sealServices.known.status();
  }

  get reportedVersion(): string {
    return this.#life.edition.version;
  }

  clusterIdentity(): ClusterInfo | undefined {
    return this.#life.info;
  }

  removedFromCluster(): boolean | undefined {
    return this.#parts.cluster?.removed?.();
  }

  storageTrouble(): StorageTrouble | undefined {
    return this.#parts.cluster?.trouble?.();
  }

  clockSkewMs(): number {
    return this.#parts.cluster?.clockSkewMs?.() ?? 0;
  }

  clockHoldSeconds(): number {
    return this.#life.clockHold.remainingSeconds;
  }

  replicationMode(): 'disabled' | 'primary' | 'secondary' {
    return this.#replication?.mode ?? 'disabled';
  }

  performanceMode(): 'disabled' | 'primary' | 'secondary' {
    return this.#replication?.performanceMode ?? 'disabled';
  }

  isStale(): boolean {
    const gate = this.replicationGate();
    if (gate?.awaitsConfirmation || gate?.isStarting?.()) return true;
    return gate?.performance?.notServingReason() !== undefined;
  }

  isUnconfirmed(): boolean {
    if (!this.#replication) return false;
    return this.#replication.isStarting || unconfirmedOf(this.#replication.records) !== undefined;
  }

  get effects(): ClusterPauses | undefined {
    return this.#life.effects;
  }

  leader(): LeaderStatus {
    return leaderStatus(this.#parts, this.#life.current !== undefined);
  }

  haNodes(): readonly HaNode[] {
    return haNodes(this.#parts);
  }

  ending(): boolean {
    return this.#ending;
  }

  /** Set while the requests of `initialize` blocks run in a new cluster, where nobody can log in yet. */
  isSelfInitializing = false;

  starting(): boolean {
    const ha = this.ha();
    if (this.isSelfInitializing && (ha.role === 'active' || !ha.leader)) return true;
    // A DR secondary serves no data anyway, and must stay reachable for its promotion.
    if (this.unservedReason() !== undefined && !this.#isDrSecondary()) return true;
    return !this.#barrier.sealed && (this.#life.current === undefined || this.#life.revocations?.isPending === true);
  }

  // ---- What the server asks

  /** Sets what serves the requests that performance secondaries forward. */
  serveSites(handler: SiteHandler): void {
    this.#replication?.handlers.set(REQUEST_CALL, handler);
  }

  /** What is wrong with the disk of this node, where a restart may help. */
  diskFault(): string | undefined {
    return this.#parts.cluster?.diskFault?.();
  }

  /** Why this node refuses all requests that are audited, if it does. */
  auditFault(): string | undefined {
    const works = this.#life.current?.audit.works ?? true;
    return works ? undefined : 'all audit devices are failing, so requests are rejected';
  }

  /** The cluster's CORS settings; undefined while they are off, and while sealed. */
  async cors(origin: string): ReturnType<CorsSettings['judge']> {
    const system = this.#life.current?.router.mount(ROOT_NAMESPACE, 'sys/');
    return system && new CorsSettings(this.#barrier, system.storagePrefix).judge(origin);
  }

  /** Headers of the cluster for web pages; none while sealed. */
  async uiHeaders(): ReturnType<typeof readUiHeaders> {
    const system = this.#life.current?.router.mount(ROOT_NAMESPACE, 'sys/');
    return system ? readUiHeaders(this.#barrier, system.storagePrefix) : new Map();
  }

  /** SIGHUP. */
  async reopenAuditFiles(): Promise<void> {
    await this.#life.current?.audit.reopen();
  }

  /** Development servers: whatever is done right after the start, as root. */
  async asRoot<T>(work: (services: NodeServices) => Promise<T>): Promise<T> {
    return work(this.#life.unsealed());
  }

  // ---- Its life

  async initialize(request: InitRequest): Promise<FoundedCluster> {
    const founded = await this.#turns.take(() => this.#initialize(request, undefined));
    // Where key services unseal it, it serves with the answer, as in Vault; if not, it is tried again.
    await this.sealServices.keeper
      .unseal()
      .catch((error: unknown) => this.#parts.log.warn('unsealing failed', { error }));
    return founded;
  }

  /** As `initialize`, but the node stays unsealed and the root token is a given one (development servers). */
  initializeForDevelopment(rootTokenId: string): Promise<FoundedCluster> {
    return this.#turns.take(() => this.#initialize({ secretShares: 1, secretThreshold: 1 }, rootTokenId));
  }

  async #initialize(request: InitRequest, developmentToken: string | undefined): Promise<FoundedCluster> {
    if (await this.initialized()) throw new RequestError('bad-request', 'Vault is already initialized');
    refuseOldSetting(this.#parts.compatibility);
    await this.sealServices.stir();
    const node = { parts: this.#parts, barrier: this.#barrier, seal: this.#seal, life: this.#life };
    const founded = await foundCluster({ ...node, abandon: () => this.#sealNow() }, request, developmentToken);
    // From here on nothing may keep the shares from those who are to hold them.
    if (developmentToken === undefined) await this.#sealInOrder().catch((error: unknown) => this.#sealingFailed(error));
    return founded;
  }

  /** From now on, where key services open the seal's key. */
  startUnsealing(): void {
    this.sealServices.keeper.start();
  }

  async unseal(share: Secret<Uint8Array>, source: string, migrates: boolean): Promise<SealStatus> {
    await this.sealServices.expect(share, migrates);
    await this.#unsealing(() => this.sealServices.unseal(share, source, migrates));
    return this.#seal.status();
  }

  #unsealing(unseal: () => Promise<void>): Promise<void> {
    const work = async (): Promise<void> => {
      await this.#replacement.leave();
      const wasSealed = this.#barrier.sealed;
      await unseal();
      if (wasSealed && !this.#barrier.sealed) await this.#afterUnseal();
    };
    return timed(this.#parts, 'core.unseal', () => this.#turns.take(work));
  }

  async #afterUnseal(): Promise<void> {
    try {
      // Before this node joins the others, so that a refusal changes nothing.
      await this.#life.window.requireOpenable();
      // Before it connects: Raft must not cut the log that secondaries need.
      await this.#replication?.load();
      await this.#parts.cluster?.connect(this.#barrier);
      await this.#life.start();
    } catch (error) {
      await this.#sealNow();
      throw error;
    }
    this.#parts.log.info('unsealed');
    this.#parts.unsealed?.();
  }

  resetUnseal(): MaybePromise<SealStatus> {
    this.#seal.resetUnseal();
    return this.#seal.status();
  }

  #haChanged(state: HaState): void {
    if (state.role !== 'active') this.#life.resign();
    this.#turns
      .take(() => this.#life.follow())
      .catch((error: unknown) => this.#parts.log.error('failed to become the active node', { error }));
  }

  stepDown(): Promise<void> {
    return timed(this.#parts, 'core.step_down', () => this.#parts.ha.stepDown());
  }

  /**
   * The begin of a graceful end: says so in its health, and lets another node lead. Requests are still served.
   *
   * @returns whether another node serves what this one no longer will, as far as known
   */
  async handOver(): Promise<boolean> {
    this.#ending = true;
    const { ha } = this.#parts;
    if (!ha.enabled || !this.#life.current) return false;
    if (ha.state().role === 'active') await ha.stepDown();
    return ha.state().role !== 'active';
  }

  seal(): Promise<void> {
    this.sealServices.keeper.rest();
    return timed(this.#parts, 'core.seal', () => this.#turns.take(() => this.#sealInOrder()));
  }

  #wasRemoved(): void {
    this.seal().catch((error: unknown) =>
      this.#parts.log.error('failed to seal this node after its removal', { error }),
    );
  }

  /** The barrier sealed itself: the node follows, unless the whole state was replaced, which says more. */
  #sealLost(): void {
    this.#turns
      .take(async () => {
        await Promise.resolve();
        if (!this.#replacement.underWay && !this.#replacement.mustLeave && this.#life.current) await this.#sealNow();
      })
      .catch((error: unknown) => this.#sealingFailed(error));
  }

  #sealingFailed(error: unknown): void {
    this.#parts.log.error('sealing failed', { error });
  }

  /** What parts hold in memory can be stored only while the node has its keys. */
  async #sealInOrder(): Promise<void> {
    try {
      await this.#life.current?.hooks.sealing();
    } catch (error) {
      this.#parts.log.error('a part failed to prepare for sealing', { error });
    }
    await this.#sealNow();
  }

  async #sealNow(): Promise<void> {
    try {
      await this.#parts.cluster?.disconnect();
    } finally {
      // Before the services end: whatever fails or hangs in them, the keys are gone.
      this.#seal.seal();
      this.#replication?.forget();
      await this.#life.stop();
    }
    this.#parts.log.info('sealed');
    clearFreedMemorySoon(this.#parts, () => this.#barrier.sealed && !this.#ending);
  }

  /** A graceful end: hands over, then closes the store. */
  async close(): Promise<void> {
    this.#ending = true;
    this.conditions.stop();
    await this.sealServices.keeper.stop();
    await this.#turns.take(async () => {
      if (this.#life.current) await this.#sealInOrder();
    });
    this.#unsubscribe();
    await this.#offLoop.close();
    await this.#barrier.close();
  }
}
