import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import type { DatabasePlugins } from './database-plugin.ts';
import type { ExternalSessions } from './external-sessions.ts';
import type { LoginWithUnknownGroups } from './login.ts';
import type { RecordKinds } from './record-kinds.ts';
import type { IntentType } from './work/intent.ts';
import type { ManagedKeys } from './managed-key.ts';
import type { MountCheck, MountCheckInfo, MountCondition, MountConditionInfo } from './mount-condition.ts';
import type { MountEvents } from './mount-event.ts';
import type { OffLoopWork } from './work/off-loop-work.ts';
import type { AccountClaim, ExternalAccounts } from './outbound/external-account.ts';
import type { PathDeclaration } from './paths/path.ts';
import type { RoleKind } from './role-kind.ts';
import type { SecretTree } from './secret-tree.ts';
import type { SecretType } from './secret-type.ts';
import type { SyncSource } from './sync-source.ts';
import type { TaskType } from './work/task.ts';
import type { ReadableView, StorageView } from './storage-view.ts';
import type { BackgroundWork } from './work/work-kind.ts';

/**
 * `anywhere`: also at addresses that the mount's configuration names. `own-places`: only at those that the node's
 * environment names.
 */
export type NodeIdentity = 'anywhere' | 'own-places' | 'never';

/** What an engine may know of and ask from the system. */
export interface SystemView {
  readonly defaultLeaseTtlSeconds: () => number;
  readonly maxLeaseTtlSeconds: () => number;
  readonly clusterId: () => string;
  /**
   * The newest form of data that all nodes of the cluster read (`DATA_FORMAT`). Ask in the transaction that would write
   * a record that the previous release would misread.
   */
  // eslint-disable-next-line tidy/unread-member -- The SDK publishes it, though no built-in engine needs it now.
  dataFormat(view: StorageView): MaybePromise<number>;
  /** Where clients reach this node: each has an address of its own, so what tells it runs on the active one. */
  readonly apiAddress: () => string;
  /** Whether this node writes (active) or serves reads as a replica. */
  readonly isActive: () => boolean;
  /**
   * Makes a password by a password policy of the mount's namespace. Without a name (or with an empty one) it has 20
   * letters, digits and `-`, at least one of each kind.
   *
   * @throws RequestError `bad-request` if there is no policy of that name
   */
  generatePassword(policyName?: string): Promise<string>;
  /**
   * How far the mount may act as the node itself: with the token of its pod, the AWS credentials of its machine, its
   * Unix sockets. Ask before each use: a mount moves between namespaces.
   */
  readonly nodeIdentity: () => NodeIdentity;
  /**
   * A JWT that names the mount, for a cloud that trusts this server as an issuer. On the active node only. Engines call
   * `identityTokenOf`.
   */
  readonly identityToken?: (audience: string, ttlSeconds: number) => Promise<string>;
  /**
   * For an engine that makes what it issues unusable in a disaster recovery drill or under a restore hold.
   *
   * @returns a warning with the cause and `consequence`; undefined on any other cluster
   */
  readonly issuanceWarning?: (consequence: string) => string | undefined;
  /** Whether `issuanceWarning` returns one. Most engines need only `PathTraits.work`. */
  readonly isDrill?: () => boolean;
  /** Why the mount may not connect to other servers at present, if so. `connectOutside` enforces it. */
  readonly connectionRefusal?: () => Error | undefined;
  /**
   * Why the mount may not change what exists in other systems, if this cluster is a copy that has not taken over.
   * `RequestContext.outside` enforces it, so only a handler that acts without that asks. Absent in external plugins.
   */
  readonly takeoverRefusal?: () => Error | undefined;
  /**
   * Waits until a disaster recovery secondary has all that was committed so far. Call it between storing a credential
   * and making the former one useless.
   *
   * @throws RequestError in strict mode, if no secondary confirms
   */
  readonly replicated?: () => Promise<void>;
  /** The top-level namespace of the mount, '' for the root: shared limits count its mounts together. */
  readonly tenant?: () => string;
  /** The entries of this node's `database_hosts_without_tls`. Absent in external plugins. */
  readonly hostsWithoutTls?: () => readonly string[];
  /** Blocks within which the mount may allow private addresses: all, in the root namespace. See `openedOf`. */
  readonly openedAddresses: () => MaybePromise<readonly string[]>;
  /**
   * Has folders below `/.well-known/` stand for folders of the mount, in the place of those that it had.
   *
   * @param places `est/` → `roles/web/est/`
   * @throws RequestError `bad-request` for one that another mount has, and for any outside of the root namespace
   */
  claimWellKnown(view: StorageView, places: ReadonlyMap<string, string>): MaybePromise<void>;
  /**
   * Whether the mount has a lease whose internal data matches. It may read all of them, so requests should not ask.
   * Absent in external plugins.
   */
  readonly hasLease?: (
    matches: (internal: Readonly<Record<string, unknown>>, issuedMs: number) => boolean,
  ) => Promise<boolean>;
  /**
   * Whether a policy of the mount's namespace restricts what others grant, as a `deny` does. Absent in external
   * plugins, like the next.
   *
   * @param held with these policies, it also restricts if its rule for a narrower path hides one of their grants
   */
  readonly isRestrictingPolicy?: (name: string, held?: readonly string[]) => Promise<boolean>;
  /**
   * The name of an identity group with such a policy or a login MFA enforcement, which a login would join if it had
   * further group aliases. A project's role restricts only if its approval covers a grant that the user has without
   * this mount's groups.
   *
   * @param groupAliases those that it has
   */
  readonly restrictingGroupBeyond?: (
    groupAliases: readonly string[],
    login: LoginWithUnknownGroups,
  ) => Promise<string | undefined>;
  /**
   * Reserves an account in another system among the mounts of the namespace. Engines call `withRotationClaim`. Absent
   * in external plugins.
   *
   * @param mayRead whether an error may name a path of the namespace; by default, it names none
   * @returns the function that releases the claim
   * @throws RequestError `bad-request` if one record would lock another out
   */
  readonly claim?: (claim: AccountClaim, mayRead?: (path: string) => boolean) => Promise<() => void>;
  /** Left out where no external plugins can run. */
  readonly databasePlugins?: DatabasePlugins;
  /** Signing keys in an HSM or KMS. Absent in external plugins: engines call `managedKeysOf`. */
  readonly managedKeys?: ManagedKeys;
}

export interface EntityView {
  readonly id: string;
  /** Of the entities that were merged into it. `Caller.entityId` may be one of them. */
  readonly mergedIds?: readonly string[];
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly aliases: readonly {
    readonly id: string;
    readonly mountAccessor: string;
    readonly name: string;
    /** Of logins. */
    readonly metadata: Readonly<Record<string, string>>;
    /** Of whoever may write aliases. */
    readonly customMetadata: Readonly<Record<string, string>>;
  }[];
  /** Groups that have the entity as a member, themselves or by a group within them. */
  readonly groups: readonly GroupView[];
  readonly policies: readonly string[];
}

export interface GroupView {
  readonly id: string;
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** Where intents are kept: `defineIntent` says what they are, and is what engines use. */
export interface Intents {
  record(kind: string, data: Readonly<Record<string, unknown>>): Promise<string>;
  /** Settled together with what the handler wrote. */
  settle(view: StorageView, intentId: string): void;
  /**
   * To be undone or resumed now, unless it was settled.
   *
   * @param options `mayStillHappen`: the effect was not waited for, and is undone once more when it must have happened
   */
  abandon(intentId: string, options?: { readonly mayStillHappen: boolean }): void;
}

/** Where tasks wait for their time: `defineTask` says what they are, and is what engines use. */
export interface Tasks {
  at(view: StorageView, kind: string, name: string, dueMs: number): MaybePromise<void>;
  cancel(view: StorageView, kind: string, name: string): MaybePromise<void>;
}

/**
 * Adds to the node's metrics. Names and labels are those of `libs/base/metrics/src/metric-list.ts`; others are a
 * defect. A transaction may run several times, so call it outside.
 */
export interface MountMeter {
  count(name: string, times?: number, labels?: Readonly<Record<string, string>>): void;
  took(name: string, milliseconds: number, labels?: Readonly<Record<string, string>>): void;
  /** Of a gauge. */
  set(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
}

/** The whole world of one mount. */
export interface MountContext {
  readonly accessor: string;
  readonly uuid: string;
  /** `secret/`, `auth/userpass/`. May change by a move: ask again. */
  readonly path: () => string;
  readonly type: string;
  /** `options` of the mount (`version` of KV). */
  readonly options: () => Readonly<Record<string, string>>;
  /** Newest applied state, outside of any request. */
  readonly view: ReadableView;
  /** Runs and commits a function on the mount's view; on the active node only. */
  transact<T>(body: (view: StorageView) => MaybePromise<T>): Promise<T>;
  readonly intents: Intents;
  readonly tasks: Tasks;
  readonly events: MountEvents;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter: MountMeter;
  readonly system: SystemView;
  /** Aborted when this instance ends: by sealing, unmounting, or a failure that has the mount made anew. */
  readonly signal: AbortSignal;
  /**
   * Runs on another thread what takes longer than 100 µs and is the mount's own work. Handlers use
   * `RequestContext.offLoop`.
   *
   * @throws what the function throws
   */
  offLoop<A extends readonly unknown[], T>(work: OffLoopWork<A, T>, ...args: A): Promise<T>;
  /** A key bound to this mount, derived from the barrier (for HMACs of ids). Without `version`, it never changes. */
  derive(purpose: string, length: number, version?: number): Uint8Array;
  /** The newest `version` for `derive`, which rises when the derivation key is rotated. 1 in an external plugin. */
  derivationVersion?(): number;
}

/**
 * A type of secrets engine, and the base of `AuthMethodType`: one provider for the process. `E` is a mount's instance,
 * made from replicated state after unsealing and dropped at sealing; caches in it are told of every applied key.
 */
export interface EngineType<E = unknown> {
  /** One line, then details. */
  readonly help: { readonly synopsis: string; readonly description: string };
  readonly paths: readonly PathDeclaration<E>[];
  /** Kinds of leased secrets: `defineSecretType`. */
  readonly secretTypes?: readonly SecretType<E>[];
  /** Kinds of effects outside of the store: `defineIntent`. */
  readonly intentTypes?: readonly IntentType<E>[];
  /** Kinds of work that is done at a time: `defineTask`. */
  readonly taskTypes?: readonly TaskType<E>[];
  /** Each kind of record that it stores, and what becomes of it in a restore. Ignored in an external plugin. */
  readonly records?: RecordKinds;
  readonly externalSessions?: ExternalSessions<E>;
  /** The accounts in other systems whose credentials it holds or rotates. Ignored in an external plugin. */
  readonly externalAccounts?: ExternalAccounts<E>;
  /** Its kinds of role, for usage reports, incidents and the removal of a mount. Ignored in an external plugin. */
  readonly roles?: readonly RoleKind[];
  /** Of a type that keeps secrets by path: the core finds, copies and moves them by it. */
  readonly secrets?: SecretTree;
  /** Lets secrets sync copy its secrets to external stores. Ignored in an external plugin. */
  readonly syncSource?: SyncSource;
  /** Detects the conditions and production checks of `PluginInfo.conditions`. Ignored in an external plugin. */
  readonly conditions?: readonly (MountCondition<E> | MountCheck)[];
  /** Types whose paths depend on a mount's options (KV's versions): the type that serves these. */
  forOptions?(options: Readonly<Record<string, string>>): EngineType;
  /** Before a mount comes to be. @throws RequestError for options that nothing of this type serves */
  checkOptions?(options: Readonly<Record<string, string>>): void;
  /** On every node, within 5 s. What fails is tried again. */
  create(mount: MountContext): MaybePromise<E>;
  /**
   * The form of a mount's stored data that this type reads and writes, 1 or more. Where that of a mount is another one,
   * no node serves it before `upgrade` has brought it over.
   */
  readonly dataVersion?: number;
  /**
   * Brings older data over, on the active node, and goes on where an earlier attempt ended. What fails is tried again.
   */
  upgrade?(engine: E, signal: AbortSignal): Promise<void>;
  /** What clients of the mount are told meanwhile, as a 400; otherwise a 503 that says so. */
  readonly upgradeNotice?: string;
  /**
   * One-time conversions of a mount's records, by their name in the server's list of migrations. The active node runs
   * each, possibly before `start`, and again if it was interrupted. Ignored in an external plugin: use `upgrade`.
   */
  readonly migrations?: Readonly<Record<string, { run(engine: E): Promise<void> }>>;
  /**
   * On becoming active, and on being mounted, within 60 s; requests of this mount wait for a moment. `signal` is
   * aborted when the node no longer leads or the mount ends: what was begun ends with it. What fails is tried again,
   * and the mount serves nobody until then.
   */
  start?(engine: E, signal: AbortSignal): MaybePromise<void>;
  /** When the instance ends; 5 s are waited for it. By sealing, the store is closed before. */
  stop?(engine: E): MaybePromise<void>;
  /**
   * Deletes the accounts that its roles own (`RoleKind.ownsAccount`) when the mount is disabled, within 60 s. The mount
   * can still be repaired if this throws, and the next attempt goes on from there. Ignored in an external plugin.
   */
  deleteAccounts?(engine: E, signal: AbortSignal): Promise<void>;
  /** Before the mount's storage is deleted, within 60 s. */
  cleanUp?(engine: E, signal: AbortSignal): MaybePromise<void>;
  /** A key of the mount's view changed (by any node). Where it throws, the instance is replaced. */
  invalidate?(engine: E, key: string): void;
  /** All keys may have changed. */
  invalidateAll?(engine: E): void;
  /**
   * Called about once a minute on the active node, for 5 minutes at most and never twice at once. It writes by
   * `MountContext.transact`.
   */
  periodic?(engine: E, signal: AbortSignal): MaybePromise<void>;
  /** Decides when `periodic` is paused; `scheduled` if left out. */
  readonly periodicWork?: Exclude<BackgroundWork, 'rotation'>;
}

/** A mount that is there by itself, in every namespace, at the name of its type. Its settings stay as they are. */
export interface SingletonMount {
  /** As `sys/mounts` shows it. */
  readonly description: string;
  /** What it keeps belongs to tokens: `Caller.saltedTokenId` is the token's own there, and its accessor elsewhere. */
  readonly ownedByTokens?: true;
}

/** Where a plugin may be mounted and under which names. */
export interface PluginInfo {
  readonly kind: 'secret' | 'auth' | 'audit' | 'sync';
  /** The first is the type's own name, the others are aliases (`kv`, `kv-v1`, `kv-v2`, `generic`). */
  readonly names: readonly string[];
  /** Options that a name implies: `kv-v2` → { version: '2' }. */
  readonly impliedOptions?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** It exists once by itself, and nobody can mount another; left out: it may be mounted many times. */
  readonly singleton?: SingletonMount;
  /** No external plugin takes its names: clients rely on what a mount of this type serves. */
  readonly alwaysBuiltIn?: true;
  /** Names by which its connections call kinds of databases: Vault lists each as a plugin. */
  readonly databases?: readonly string[];
  /** Describes each of `EngineType.conditions`. Import them from a file that loads no other code of the engine. */
  readonly conditions?: readonly (MountConditionInfo | MountCheckInfo)[];
}
