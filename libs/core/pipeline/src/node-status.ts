import type { HaState } from '@coffer/storage';
import type {
  Activity,
  AuditBroker,
  Authorizer,
  ClusterPauses,
  Clients,
  Dependents,
  Identity,
  LeaseManager,
  Lockout,
  Mounts,
  NamespaceTree,
  OffLoop,
  PartStages,
  PolicyStore,
  Quotas,
  Receipts,
  Router,
  StepUpMfa,
  TokenEntry,
  TokenStore,
  UsageRecorder,
  Wrapping,
} from '@coffer/core-api';
import type { Barrier } from '@coffer/barrier';
import type { Transactor } from '@coffer/storage';
import type { MaybePromise, Secret } from '@coffer/kernel';
import type { Request, WriteEffect } from '@coffer/sdk';
import type { Rendered } from './outcome.ts';
import type { StateTokens } from './state-tokens.ts';

/** The services of an unsealed node; made at unsealing, dropped at sealing. */
export interface CoreServices {
  readonly barrier: Barrier;
  readonly transactor: Transactor;
  readonly router: Router;
  readonly namespaces: NamespaceTree;
  readonly mounts: Pick<Mounts, 'awaken' | 'isReloading' | 'reloaded' | 'requireComplete'>;
  readonly authorizer: Authorizer;
  readonly tokens: TokenStore;
  readonly activity: Pick<Activity, 'used'>;
  readonly usage: { readonly recorder: UsageRecorder };
  readonly policies: PolicyStore;
  readonly leases: LeaseManager;
  readonly clients: Pick<Clients, 'watch'>;
  readonly dependents: Dependents;
  readonly identity: Identity;
  readonly wrapping: Wrapping;
  readonly audit: AuditBroker;
  readonly lockout: Lockout;
  readonly mfa: StepUpMfa;
  readonly receipts: Receipts;
  readonly quotas: Pick<Quotas, 'judgeFoundRole' | 'roleForLease' | 'refuseKnownFull'>;
  readonly stateTokens: StateTokens;
  /** What parts of the core do with every request. */
  readonly stages: PartStages;
  /** For work that requests need (`RequestContext.offLoop`). */
  readonly offLoop: OffLoop;
}

/** A secondary that serves clients from its copy. Its leader counts as active, but cannot write. */
export interface PerformanceSecondary {
  /** Undefined while the copy may be served. */
  notServingReason(): string | undefined;
  /** The WAL number that this node has applied. */
  wal(): number;
  /** Whether the primary is known to be out of reach. Only the leader knows that. */
  isDisconnected(): boolean;
  /** @param mountPath of an auth method, with its namespace */
  servesLogins(mountPath: string): boolean;
  primaryApiAddress(): string | undefined;
  /** Waits a few seconds at most for all that the primary has now. @returns whether this node has it */
  catchUp(): Promise<boolean>;
  /** On the leader. Resolves once this site has applied the request's writes. @throws ForwardFailure, RequestError */
  forward(request: Request): Promise<Rendered>;
}

/** Replication, as far as serving a request is concerned. */
export interface ReplicationGate {
  readonly isSecondary: boolean;
  /** This primary may have been replaced, and must not serve clients. */
  readonly awaitsConfirmation?: boolean;
  /** This primary was down, and its leader has not called the other sites yet. */
  readonly isStarting?: () => boolean;
  /** Set on a performance secondary. */
  readonly performance?: PerformanceSecondary | undefined;
  /** Set where several sites forward requests: their node IDs may be the same. */
  readonly siteId?: string | undefined;
  /** Waits until each performance secondary has all writes. */
  readonly confirmServingSites?: ((effect: WriteEffect | undefined) => Promise<readonly string[]>) | undefined;
  /** What stands for an operation token of this secondary; undefined for any other text. */
  operationToken(token: Secret<string>): TokenEntry | undefined;
  /** @throws RequestError if the response would have to wait, and no secondary is connected in strict mode */
  admit(effect: WriteEffect | undefined): void;
  /**
   * Waits until a secondary has what the response depends on.
   *
   * @returns a warning if it does not
   * @throws RequestError instead, in strict mode
   */
  confirm(effect: WriteEffect | undefined, mountUuid: string): Promise<string | undefined> | undefined;
}

/** The data formats that the members of the cluster support. */
export interface FormatGate {
  /** False once the cluster is known to use this program's format. */
  readonly isUpgrading: boolean;
  /** Whether all members are known to support a format, without asking them. */
  isSupported(format: number): boolean;
  /** @throws RequestError `bad-request`, which names the feature and the members that do not support its format */
  require(feature: string, format: number): Promise<void>;
  /** On a standby: whether the active node may run the previous release. It asks that node. */
  mayLeaderBeOlder(): Promise<boolean>;
}

/** What a node is, as far as serving a request is concerned. */
export interface NodeStatus {
  readonly initialized: () => MaybePromise<boolean>;
  /** Undefined while sealed. */
  readonly services: () => CoreServices | undefined;
  /** Another state has taken the place of the one that the services were made from, and new ones are on their way. */
  readonly replacing?: () => boolean;
  /** The restored state may still have access that the restore is to withdraw again. */
  readonly isRestoring?: () => boolean;
  /** Routes `sys/` alone; all that a sealed node knows. */
  readonly sealedRouter: Router;
  readonly ha: () => HaState;
  /** Undefined unless replication is enabled. */
  readonly replicationGate?: () => ReplicationGate | undefined;
  readonly effects?: ClusterPauses | undefined;
  readonly formats?: FormatGate;
  /** Why this node serves only the paths about itself and its site, if so: its data awaits a migration. */
  readonly unservedReason?: () => string | undefined;
  /** Whether this node may say by its clock that a token has ended; otherwise the active one does. */
  readonly knowsTime?: () => boolean;
  /** The code of the condition that makes this node's storage, or a restore, fail requests. */
  readonly storageCondition?: () => string | undefined;
  /** See `HaCoordinator.isDamaged`. */
  readonly isDamaged?: () => boolean;
  /** Resolves when the HA state may have changed, at the latest after `waitMs` milliseconds. */
  readonly haChange: (waitMs: number) => Promise<void>;
}
