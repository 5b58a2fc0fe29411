import type { ConfigNote, Finding, ListenerOpening, SeedRequest, ServerConfig } from '@coffer/config';
import type { JoinSource } from '@coffer/cluster';
import type { PluginSettings } from '@coffer/core-api';
import type { ListenerOptions, HandlerOptions } from '@coffer/gateway';
import type { LogLevel } from '@coffer/kernel';
import type { MetricsOptions } from '@coffer/metrics';
import type { ConfiguredSeal, NodeParts, SealEntropy } from '@coffer/node';
import type { AuthorityTimes } from '@coffer/node/cluster-tls';
import type { ReservedFolder } from '@coffer/sdk';
import type { InmemBackend } from '@coffer/storage';
import type { LogFileSettings } from '../logging/log-file.ts';
import type { LogFormat } from '../logging/line-log.ts';
import type { Receivers } from '../telemetry/receivers.ts';
import type { RegistrationSettings } from './consul-settings.ts';
import type { PodRegistrationSettings } from './kubernetes-settings.ts';
import type { RemoteSettings } from './remote-settings.ts';

/** Raft's folder, and what the node is there. */
export interface RaftSettings {
  readonly kind: 'raft';
  readonly path: string;
  readonly nodeId: string;
  /** Neither file nor environment names the node. */
  readonly isNamedByFolder?: true;
  readonly performanceMultiplier: number;
  readonly retryJoin: readonly JoinSource[];
  readonly joinsAsNonVoter: boolean;
  readonly redundancyZone?: string;
  readonly upgradeVersion?: string;
  readonly logEntriesMax: number;
  readonly logBytesMax: number;
  readonly reserveBytes?: number | undefined;
  readonly entryBytesMax: number;
}

/** Where data is kept. */
export type StorageSettings =
  { readonly kind: 'inmem'; readonly backend?: InmemBackend } | RaftSettings | RemoteSettings;

/** One listener, ready to be opened. */
export interface ListenerSettings {
  readonly listener: ListenerOptions;
  readonly handler: HandlerOptions;
  /** What needs a token here, even where `ServerSettings.opens` has it. */
  readonly closes?: readonly ListenerOpening[];
  /** When the certificate in use ends, in milliseconds since 1970. */
  readonly certificateEndMs?: () => number;
  /** Whether its files hold something else than what is in use. @throws ConfigError for one that cannot be read */
  readonly isCertificateOutdated?: () => boolean;
  /** What is to be said of its certificates, as they are now. */
  readonly certificates?: () => readonly Finding[];
}

/** Where Nest's providers find the `ServerSettings`. */
export const SETTINGS = Symbol('settings');

/** All that a server needs to start, from configuration files or the flags of a development server. */
export interface ServerSettings {
  readonly storage: StorageSettings;
  /** Where clients look for nodes. */
  readonly registration?: RegistrationSettings;
  readonly podRegistration?: PodRegistrationSettings;
  /** What unseals the node by itself; none: people do. */
  readonly seals: readonly ConfiguredSeal[];
  /** Random bytes of a seal for the keys that the node makes. */
  readonly entropy?: SealEntropy;
  /** `disable_sealwrap`. */
  readonly wrapsNothing?: boolean;
  readonly listeners: readonly ListenerSettings[];
  /** The ports stay closed until `Listeners.open` is called. */
  readonly defersListening?: boolean;
  /** What all of them serve without a token, beside what each opens itself. SIGHUP replaces it. */
  opens?: readonly ListenerOpening[];
  readonly isDev?: boolean;
  /** `host:port` of the cluster port. */
  readonly clusterListenAddress: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly clusterName: string | undefined;
  readonly authorityTimes: AuthorityTimes;
  readonly logLevel: LogLevel;
  readonly logFormat: LogFormat;
  /** Where the log goes besides standard error. */
  readonly logFile?: LogFileSettings;
  readonly defaultLeaseTtlSeconds: number;
  readonly maxLeaseTtlSeconds: number;
  readonly cacheBytesMax: number;
  readonly rawStorageEndpoint: boolean;
  readonly declaredStorageType?: NodeParts['declaredStorageType'];
  readonly compatibility?: NodeParts['compatibility'];
  readonly holdsFormat?: NodeParts['holdsFormat'];
  /** Files of audit devices that requests enable lie below these. */
  readonly auditLogFolders: readonly string[];
  /** And not in these. */
  readonly reservedFolders?: readonly ReservedFolder[] | undefined;
  /** Mounts of namespaces may act as this node, at the places that its environment names; left out: no. */
  readonly namespacesUseNodeIdentity?: boolean;
  /** The entries of `database_hosts_without_tls`. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** See `ServerConfig`. */
  readonly kmsLibraries?: ServerConfig['kmsLibraries'];
  readonly externalPlugins?: PluginSettings;
  /** The time from the expiry of an irrevocable lease until it is removed; undefined: never. */
  readonly irrevocableLeaseSecondsMax?: number | undefined;
  readonly sizeLimits?: ServerConfig['sizeLimits'];
  readonly userLockout?: NonNullable<NodeParts['userLockout']>;
  /** What is measured, where that is not the usual. */
  readonly metrics?: Partial<MetricsOptions>;
  /** Collectors that are told of it. */
  readonly receivers?: Receivers;
  readonly ui: boolean;
  /** What a new cluster does first. */
  readonly seeds?: readonly SeedRequest[];
  /** As `sys/config/state/sanitized` shows it. */
  readonly sanitized: Readonly<Record<string, unknown>>;
  /** Settings without effect: warnings at the start. */
  readonly notes: readonly string[];
  /** Other warnings at the start. */
  readonly cautions: readonly string[];
  /** Protections that the configuration asks for in vain. Only an upgraded node starts with one. */
  readonly ignoredProtections?: readonly ConfigNote[];
  /** Where the process writes its number while it runs. */
  readonly pidFile?: string;
}

/** Vault's 768 hours. */
export const DEFAULT_LEASE_TTL_SECONDS = 768 * 3600;
export const DEFAULT_CACHE_BYTES = 64 * 1024 * 1024;
/** Vault's 32 MiB. */
export const BODY_BYTES_MAX = 32 * 1024 * 1024;
/** Vault's `http_read_timeout`. */
export const BODY_TIMEOUT_MS = 30_000;
export const REQUEST_DURATION_MS = 90_000;
