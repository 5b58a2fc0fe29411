import type { Clock, Log, Random } from '@coffer/kernel';
import type { ForwardChannel } from '@coffer/cluster';
import type { Finding, NodeLockout, PluginSettings, PluginSource, SizeLimits } from '@coffer/core-api';
import type { RequestsInFlight } from '@coffer/core-pipeline';
import type {
  AutopilotOperations,
  ImportJobs,
  LogLevelControl,
  LogStreams,
  RaftOperations,
  RaftStatusOperations,
  RaftVerifyOperations,
} from '@coffer/core-system';
import type { Metrics, Reading } from '@coffer/metrics';
import type { Backend, HaCoordinator } from '@coffer/storage';
import type { ManagedKeyProviders, OffLoopWork, ReservedFolder } from '@coffer/sdk';
import type { NodeSnapshots, RestorableNode } from './snapshots/cluster-snapshots.ts';
import type { ConfiguredSeal, SealEntropy } from './seals/configured-seal.ts';
import type { ReplicationParts } from './replication/replication-deps.ts';
import type { ClusterPart } from './cluster/cluster-part.ts';

/** What a node is made of. */
export interface NodeParts {
  readonly backend: Backend;
  readonly ha: HaCoordinator;
  /** Others than nodes may write to the storage; see `KeyHolderDeps.othersWrite`. */
  readonly othersWrite?: boolean;
  /** Taking part in a cluster; undefined for stores that need no such thing. */
  readonly cluster?: ClusterPart;
  /** The way to the other nodes, where there can be any. */
  readonly forward?: ForwardChannel;
  /** `sys/storage/raft`, where that is the storage. */
  readonly raft?: RaftOperations & RaftStatusOperations & RaftVerifyOperations & AutopilotOperations;
  /** Snapshots of the state, where the store can be put back to one. */
  readonly snapshots?: (node: RestorableNode) => NodeSnapshots;
  /** Where the storage can be replicated to another cluster. */
  readonly replication?: ReplicationParts;
  /** What unseals this node, by the configuration; left out: people alone. */
  readonly seals?: readonly ConfiguredSeal[];
  /** Where `random` has bytes of seals mixed into it. */
  readonly entropy?: SealEntropy;
  /** Seals encrypt no values that are written, whatever mounts ask for; left out: they do. */
  readonly wrapsNothing?: boolean;
  readonly plugins: PluginSource;
  readonly externalPlugins?: PluginSettings | undefined;
  readonly managedKeyProviders?: ManagedKeyProviders | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Replaces the clearing of the whole heap after a seal, for tests whose nodes share a process. */
  readonly clearFreedMemory?: (() => Promise<void>) | undefined;
  /** Replaces the slow work that goes to other threads, for tests that log in many times or simulate the clock. */
  readonly replaceWork?: (<A extends readonly unknown[], T>(work: OffLoopWork<A, T>) => OffLoopWork<A, T>) | undefined;
  readonly log: Log;
  /** The storage type that the configuration names, where the backend is of another kind. */
  readonly declaredStorageType?: 'file' | undefined;
  readonly clusterName: string | undefined;
  readonly systemTtl: { readonly defaultSeconds: number; readonly maxSeconds: number };
  readonly cacheBytesMax: number;
  readonly rawStorageEndpoint: boolean;
  /** See `refuseOldRules`. */
  readonly compatibility?: '0.3' | 'none' | undefined;
  /** `hold_data_format` */
  readonly holdsFormat?: boolean | undefined;
  /** The newest format that has reached this node's directory. A restore does not lower it. */
  readonly markedFormat?: () => Promise<number | undefined>;
  /** Keeps older releases from the storage, before data of a format is written to it. @throws StorageError */
  readonly markStorage?: (format: number) => Promise<void>;
  /** Files of audit devices that requests enable lie below these. */
  readonly auditLogFolders: readonly string[];
  /** And not in these. */
  readonly reservedFolders?: readonly ReservedFolder[] | undefined;
  /** Mounts of namespaces may act as this node, at the places that its environment names; left out: no. */
  readonly namespacesUseNodeIdentity?: boolean;
  /** The entries of `database_hosts_without_tls`. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** The time from the expiry of an irrevocable lease until it is removed; undefined: never. */
  readonly irrevocableLeaseSecondsMax?: number | undefined;
  /** Those that differ from the defaults. */
  readonly sizeLimits?: Partial<SizeLimits> | undefined;
  /** Left out: as Vault does by default. */
  readonly userLockout?: NodeLockout;
  readonly sanitizedConfig: Readonly<Record<string, unknown>>;
  readonly logLevels: LogLevelControl;
  readonly logStreams?: LogStreams;
  /** Imports that people watch; left out where nobody can. */
  readonly importJobs?: ImportJobs;
  /** Called after each unsealing. */
  readonly unsealed?: () => void;
  /** The configuration has requests that a new cluster makes first. */
  readonly hasSeeds?: boolean;
  readonly inFlight: RequestsInFlight;
  readonly meter: Metrics;
  /** What the production checks need to know of the server around the node. */
  readonly deployment: {
    readonly isDev: boolean;
    readonly dataDirectory: string | undefined;
    readonly plaintextListeners: readonly string[];
    /** A message for each protection that the configuration asks for in vain. */
    readonly ignoredProtections: readonly string[];
    unauthenticatedAccess(): readonly Finding[];
    processFindings(): readonly Finding[];
    /** Not empty if a restart would run another build. */
    restartFindings(): Promise<readonly Finding[]>;
  };
  /** When the certificates of listeners end. */
  readonly certificates?: () => readonly Reading[];
}
