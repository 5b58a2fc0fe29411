import type { MaybePromise } from '@coffer/kernel';
import type { FoldedPlaces, MountContext, NamespaceRef } from '@coffer/sdk';
import type { CorePath } from './core-path.ts';
import type { BuiltInTraits } from './built-in-mount.ts';
import type { Transaction } from '@coffer/storage';
import type { ExternalPlugin, MountType } from './external-plugins.ts';

/** Tracks the requests within an instance of a mount, so that a change to the mount can wait for them. */
export interface MountGate {
  readonly inside: number;
  close(): void;
  open(): void;
  /** @returns a pass for `confirm` @throws StorageError `not-active` while closed */
  enter(): number;
  /** Counts work that may outlast its request. It ends with `leave`, too. */
  stay(): void;
  leave(): void;
  /** @throws StorageError `not-active` if the gate was closed since `enter` */
  confirm(pass: number): void;
  /** Resolves when no request is inside. */
  empty(): Promise<void>;
}

/** Tunable settings; durations in seconds, 0 for the system's default. */
export interface MountTuning {
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
  /** Shown as it was asked for: caches hear of every write, and there is nothing to turn off. */
  readonly forceNoCache: boolean;
  readonly listingVisibility?: '' | 'unauth' | 'hidden';
  readonly auditNonHmacRequestKeys?: readonly string[];
  readonly auditNonHmacResponseKeys?: readonly string[];
  readonly passthroughRequestHeaders?: readonly string[];
  readonly allowedResponseHeaders?: readonly string[];
  /** Auth methods at which the mount may have its clients logged in (`PathTraits.delegatedLogin`). */
  readonly delegatedAuthAccessors?: readonly string[];
  /** A write to a path that ends with a slash is authorized and served as one to the path without it. */
  readonly trimsTrailingSlashes?: boolean;
  /** Names or UUIDs. */
  readonly allowedManagedKeys?: readonly string[];
  /** The named key that signs the mount's plugin identity tokens. */
  readonly identityTokenKey?: string;
  readonly tokenType?: 'default-service' | 'default-batch' | 'service' | 'batch';
  readonly userLockout?: UserLockoutTuning;
}

/** 0 stands for the system's. */
export interface UserLockoutTuning {
  readonly disabled: boolean;
  readonly threshold: number;
  readonly durationSeconds: number;
  readonly counterResetSeconds: number;
}

/** What is to be changed of a mount's settings: the rest stays. */
export type TuningChange = Partial<Omit<MountTuning, 'userLockout'>> & {
  readonly userLockout?: Partial<UserLockoutTuning>;
};

/** A mount as stored under `core/mounts` or `core/auth`. Frozen; a change replaces it. */
export interface MountEntry {
  readonly table: 'secret' | 'auth';
  readonly namespace: NamespaceRef;
  /** Ends with `/`; of auth mounts without `auth/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly uuid: string;
  /** `kv_1a2b3c4d`, `auth_userpass_1a2b3c4d`. */
  readonly accessor: string;
  readonly options: Readonly<Record<string, string>>;
  /** The options were sent as `null`, as Vault's command line does. They are shown so until there are some. */
  readonly optionsNull?: true;
  /** Shown as it was asked for: nothing is replicated. */
  readonly local: boolean;
  /** See `Barrier.wrapBelow`. */
  readonly sealWrap: boolean;
  /** Shown as it was asked for: random bytes of a seal are for all mounts, or for none. */
  readonly externalEntropyAccess: boolean;
  readonly pluginVersion: string;
  readonly tuning: MountTuning;
  /** It is being moved or removed, or its removal failed: it answers nobody, but its leases can be revoked. */
  readonly tainted: boolean;
  /** Its removal has begun to take data away: it never serves again. */
  readonly isGoing?: true;
  /** The ID of the server it was imported from, until the cut-over ends its import hold. */
  readonly heldFor?: string | undefined;
  /** The form of its data (`EngineType.dataVersion`); left out where its type has one form. */
  readonly dataVersion?: number;
  /** Of a mount that an external plugin serves. Its data has that plugin's format, so it never becomes built-in. */
  readonly external?: ExternalPlugin;
  /** What an external plugin knows its mount by, where that was imported; `uuid` otherwise. */
  readonly backendUuid?: string;
  /** Of an external plugin's mount: see `OwnedWork`. */
  readonly createdOn?: string | undefined;
}

/** A mount that serves: its entry, type and instance. */
export interface LiveMount {
  readonly entry: MountEntry;
  readonly type: MountType;
  readonly engine: unknown;
  readonly context: MountContext;
  /** Full prefix within the namespace: `secret/`, `auth/userpass/`. */
  readonly prefix: string;
  /** Where its keys begin in the store: `logical/<uuid>/`, `auth/<uuid>/`, `sys/`. */
  readonly storagePrefix: string;
  /** Its type is a part of the core (`sys/`, tokens, identity, cubbyholes): so are its faults. */
  readonly partOfCore?: true;
  /** Of a mount that is always there. */
  readonly builtIn?: BuiltInTraits;
  /** Of this instance; left out for parts of the core, which are never taken away. */
  readonly gate?: MountGate;
  /** Why it does not serve: it could not be made, or not be started. It is tried again. */
  readonly unavailable?: string;
  /** Its data is not of the form that its type reads: only the active node, which changes that, can answer. */
  readonly behind?: true;
  /** Its engine is starting on the active node: requests wait for a moment. Never rejects. */
  readonly starting?: Promise<void>;
}

/** What a path leads to. */
export interface Route {
  readonly mount: LiveMount;
  /**
   * The requested path in its one spelling: names that fold are folded. All code behind the router gets this path, so
   * that rules, audit devices, leases and handlers speak of the same thing.
   */
  readonly spelledPath: string;
  /** Where these names stand, below the mount; undefined where there are none. */
  readonly folded?: FoldedPlaces;
  /** The same path, below the mount. */
  readonly relativePath: string;
  /** Undefined where the mount declares no such path. */
  readonly path?: CorePath<unknown>;
  /** The parts of the path, by parameter name. */
  readonly captures: Readonly<Record<string, string>>;
}

/**
 * `parsed`: its fields. `any-patch`: the same, and PATCH need not bring a merge patch. `raw` and `streamed`: as it
 * came. Paths say it by `PathTraits`.
 */
export type BodyForm = 'parsed' | 'any-patch' | 'raw' | 'streamed';

export interface Router {
  /** The mount with the longest prefix, and the path within. Works while sealed for the system mount. */
  route(namespace: NamespaceRef, path: string): Route | undefined;
  mount(namespace: NamespaceRef, path: string): LiveMount | undefined;
  /**
   * How the path wants the body of writes. Asked before every body: types that declare nothing special are not
   * searched.
   */
  bodyForm(namespace: NamespaceRef, path: string): BodyForm;
  /**
   * Whether a path may hold names that fold. Asked for each request: of most mounts it is known at once that none do.
   */
  foldsNames(namespace: NamespaceRef, path: string): boolean;
  /** Whether some mount looks at the certificates of clients (`PathTraits.clientCertificates`). */
  readonly wantsClientCertificates: boolean;
  byAccessor(accessor: string): LiveMount | undefined;
  /** The mounts of a namespace. */
  all(namespace: NamespaceRef): readonly LiveMount[];
}

/** A router whose mounts change: its owner is the mount service. */
export interface RoutingTable extends Router {
  add(mount: LiveMount): void;
  /** Does nothing where another instance has taken its place. */
  remove(mount: LiveMount): void;
}

export interface MountRequest {
  readonly table: 'secret' | 'auth';
  readonly namespace: NamespaceRef;
  readonly path: string;
  readonly type: string;
  readonly description?: string;
  readonly options?: Readonly<Record<string, string>> | null;
  readonly local?: boolean;
  readonly sealWrap?: boolean;
  readonly externalEntropyAccess?: boolean;
  /** As the client sent it: it chooses among external plugins. */
  readonly pluginVersion?: string;
  /** Of a mount that moves here from another server, whose policies and aliases name it; a new one if left out. */
  readonly accessor?: string;
  /** The same for its UUID. */
  readonly uuid?: string;
  /** See `MountEntry.backendUuid`. */
  readonly backendUuid?: string;
  /** See `MountEntry.heldFor`. */
  readonly heldFor?: string;
  readonly tuning?: TuningChange;
}

/** What may be done with a mount, as its type says. */
export interface MountTraits {
  /** It is always there: no plugin provides it. */
  readonly isBuiltIn: boolean;
  /** See `BuiltInTraits.fixed`. */
  readonly isFixed: boolean;
  /** Failed logins lock its users out. */
  readonly locksOut: boolean;
}

/** Changes the mount tables. All throw RequestError with Vault's texts. */
export interface Mounts {
  list(table: 'secret' | 'auth', namespace: NamespaceRef): readonly MountEntry[];
  /** Those of a namespace as they are stored, with their sizes in bytes; none is woken. */
  stored(namespace: Pick<NamespaceRef, 'id'>): AsyncIterable<{ readonly entry: MountEntry; readonly bytes: number }>;
  /** Ids of the namespaces whose mounts do not rest on this node. */
  awake(): readonly string[];
  /** The instance of a mount on this node, if its namespace is loaded. */
  live(uuid: string): LiveMount | undefined;
  traitsOf(entry: MountEntry): MountTraits;
  /**
   * Whether a mount is where a request found it, and serves. What the transaction writes stays true: a mount that is
   * moved or removed meanwhile makes it run again.
   */
  stillServes(tx: Transaction, entry: MountEntry): MaybePromise<boolean>;
  enable(request: MountRequest): Promise<MountEntry>;
  /**
   * Revokes its leases, cleans up, deletes its storage. Succeeds where nothing is mounted.
   *
   * @param force leaves the accounts that `EngineType.deleteAccounts` fails to delete
   */
  disable(
    table: 'secret' | 'auth',
    namespace: NamespaceRef,
    path: string,
    warn?: (text: string) => void,
    force?: boolean,
  ): Promise<void>;
  tune(
    entry: MountEntry,
    tuning: TuningChange,
    more: {
      readonly description?: string;
      readonly pluginVersion?: string;
      /** Over those that are there; an empty text takes one away. */
      readonly options?: Readonly<Record<string, string>>;
      /** Takes the taint away that a failed removal has left. */
      readonly serves?: true;
    },
  ): Promise<MountEntry>;
  /** Tasks of mounts whose last attempt has failed, as far as this node has made it. */
  readonly failingTasks: number;
  /** Those of one namespace. */
  failingTasksIn(namespace: NamespaceRef): readonly FailingTask[];
  /** Puts a new instance in the place of the one that serves a mount on this node. Nothing for one that is gone. */
  reload(entry: MountEntry): Promise<void>;
  /** Stores which external plugin serves a mount now. */
  notePlugin(uuid: string, external: ExternalPlugin): Promise<void>;
  /**
   * To be called before concluding that a namespace lacks a mount.
   *
   * @throws RequestError `internal` if an entry of its mount table does not decrypt
   */
  requireComplete(namespace: Pick<NamespaceRef, 'id'>): void;
  /** Whether this node's tables lack a change that its storage has. */
  readonly isReloading: boolean;
  /** Resolves when each such change has been tried. */
  reloaded(): Promise<void>;
  /**
   * Has the mounts of a namespace serve: they do not before somebody asks for it. Called before anything is done there.
   */
  awaken(namespace: Pick<NamespaceRef, 'id'>): MaybePromise<void>;
  /**
   * Makes a namespace's own mounts, in one transaction with what `write` writes.
   *
   * @throws RequestError `bad-request` where a mount of `parent` has the path
   */
  found(parent: NamespaceRef, namespace: NamespaceRef, write: (tx: Transaction) => MaybePromise<void>): Promise<void>;
  /**
   * Removes all mounts of a namespace that ends, those that are always there last.
   *
   * @throws as `disable`; it may be repeated
   */
  clear(namespace: NamespaceRef): Promise<void>;
  /** Before a namespace begins to end. @throws RequestError if one of its mounts must stay */
  checkClear(namespace: NamespaceRef): Promise<void>;
  /** Starts a move and returns its id; it goes on in the background. */
  move(from: MoveEnd, to: MoveEnd): Promise<string>;
  /** Whole paths of the mounts that are on their way from a namespace to another one. */
  leaving(namespace: NamespaceRef): Promise<readonly string[]>;
  moveStatus(id: string): MaybePromise<
    | {
        readonly sourceMount: string;
        readonly targetMount: string;
        readonly status: 'in-progress' | 'success' | 'failure';
      }
    | undefined
  >;
}

export interface MoveEnd {
  readonly table: 'secret' | 'auth';
  readonly namespace: NamespaceRef;
  readonly path: string;
}

/** A background task whose last attempt failed. */
export interface FailingTask {
  /** The path of its mount in the namespace, such as `database/` or `auth/ldap/`. */
  readonly mount: string;
  /** As the engine declares it, such as `static-role`. */
  readonly type: string;
  readonly name: string;
}
