import type { Position } from '@coffer/hcl';
import type { SeedRequest } from './initialize-config.ts';
import type { CertificateHeader, ListenerRules, SocketFile } from './listener-rules.ts';
import type { ConfigNote, PlacedText } from './reader.ts';

/** Certificates and rules of TLS; files are named, not read. */
export interface ListenerTls {
  readonly certFile: string;
  readonly keyFile: string;
  readonly clientCaFile?: string;
  /** `when-wanted`: clients are asked for one while an auth method looks at them, and may have none. */
  readonly clientCertificates: 'required' | 'when-wanted' | 'never';
  readonly minVersion: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';
  readonly maxVersion?: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';
  /** In OpenSSL's names, joined by `:`. */
  readonly ciphers?: string;
}

/** What a listener serves without a token beyond the usual. */
export type ListenerOpening =
  | 'unauthenticated-rekey'
  | 'unauthenticated-generate-root'
  | 'unauthenticated-operation-token'
  | 'unauthenticated-metrics'
  | 'unauthenticated-in-flight-requests';

export interface ListenerConfig extends ListenerRules {
  /** `host:port`, or the path of `socket`. */
  readonly address: string;
  /** Of a `listener "unix"`. */
  readonly socket?: SocketFile;
  readonly clusterAddress?: string;
  /** Undefined: plain HTTP (`tls_disable`). */
  readonly tls?: ListenerTls;
  readonly requestBytesMax?: number;
  readonly requestDurationSecondsMax?: number;
  readonly jsonDepthMax?: number;
  readonly forwardedFor?: {
    readonly authorizedCidrs: readonly string[];
    readonly hopSkips: number;
    readonly rejectNotPresent: boolean;
    readonly rejectNotAuthorized: boolean;
    readonly certificateHeader?: CertificateHeader;
  };
  readonly proxyProtocol?: {
    readonly behavior: 'use_always' | 'allow_authorized' | 'deny_unauthorized';
    readonly authorizedAddrs: readonly string[];
  };
  /** `custom_response_headers`: by `default`, `2xx` or `404`, headers by their lower-case names. */
  readonly responseHeaders?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly readHeaderTimeoutSeconds?: number;
  readonly readTimeoutSeconds?: number;
  readonly writeTimeoutSeconds?: number;
  readonly idleTimeoutSeconds?: number;
  /** `disable_unauthed_…_endpoints = false`: what this listener serves without a token beyond the usual. */
  readonly opens?: readonly ListenerOpening[];
  /** `disable_unauthed_…_endpoints = true`: what needs a token here, despite `enable_unauthenticated_access`. */
  readonly closes?: readonly ListenerOpening[];
}

/** A node to join through, or how to find some; files are named, not read. */
export interface RetryJoinConfig {
  /** Undefined where `autoJoin` is given. */
  readonly leaderApiAddr?: string;
  readonly autoJoin?: {
    /** `provider=… key=value …`; whether there is such a provider is not checked here. */
    readonly text: string;
    readonly scheme: 'http' | 'https';
    readonly port: number;
    /** Where it stands, for errors. */
    readonly file: string;
    readonly at: Position;
  };
  readonly caCert?: string;
  readonly caCertFile?: string;
  readonly clientCert?: string;
  readonly clientCertFile?: string;
  readonly clientKey?: string;
  readonly clientKeyFile?: string;
  readonly tlsServername?: string;
}

/** Where a setting stands, for complaints about what is only seen later. */
export interface ConfigPlace {
  readonly file: string;
  readonly position: Position;
}

/** A PostgreSQL database; see docs/reference/configuration.md for the meaning of each. */
export interface PostgresqlConfig {
  readonly kind: 'postgresql';
  readonly at: ConfigPlace;
  /** Secret: it may hold a password. May come from the environment. */
  readonly connectionUrl?: string;
  readonly table: string;
  readonly haTable: string;
  readonly haEnabled: boolean;
  readonly maxParallel: number;
  readonly maxIdleConnections: number;
  readonly maxConnectRetries: number;
  readonly skipCreateTable: boolean;
}

/** Files in PEM for TLS to a database. */
export interface DatabaseTlsFiles {
  readonly tlsCaFile?: string;
  readonly tlsCertFile?: string;
  readonly tlsKeyFile?: string;
}

/** An etcd cluster. */
export interface EtcdConfig extends DatabaseTlsFiles {
  readonly kind: 'etcd';
  readonly at: ConfigPlace;
  /** Client URLs; may come from the environment. */
  readonly addresses?: readonly string[];
  /** What all keys begin with; ends with `/`. */
  readonly path: string;
  readonly haEnabled: boolean;
  readonly username?: string;
  /** Secret. */
  readonly password?: string;
  readonly requestTimeoutSeconds: number;
}

/** How Consul is reached. */
export interface ConsulAccess extends DatabaseTlsFiles {
  readonly at: ConfigPlace;
  /** Host and port, or a whole URL; may come from the environment. */
  readonly address?: string;
  /** Of an address that does not say. */
  readonly scheme?: 'http' | 'https';
  /** Of Consul's ACL. Secret. May come from the environment. */
  readonly token?: string;
  readonly tlsMinVersion: ListenerTls['minVersion'];
  readonly tlsSkipVerify: boolean;
}

/** What a node tells Consul of itself, so that clients find it by DNS. */
export interface ConsulRegistration extends ConsulAccess {
  readonly service: string;
  readonly tags: readonly string[];
  /** In the place of the host of `api_addr`; '': that of Consul's own node. */
  readonly serviceAddress?: string;
  /** Without a sign of life for so long, the node is taken for gone. */
  readonly checkSeconds: number;
}

/** Consul as a storage. */
export interface ConsulConfig extends ConsulAccess {
  readonly kind: 'consul';
  /** What all keys begin with; ends with `/`. */
  readonly path: string;
  /** It always elects, unless `ha_storage` does. */
  readonly haEnabled: true;
  readonly registration?: ConsulRegistration;
}

/** A table of DynamoDB; what is left out comes from the environment. */
export interface DynamodbConfig {
  readonly kind: 'dynamodb';
  readonly at: ConfigPlace;
  readonly haEnabled: boolean;
  readonly table?: string;
  readonly region?: string;
  /** URL in the place of AWS's own. */
  readonly endpoint?: string;
  readonly accessKey?: string;
  /** Secret. */
  readonly secretKey?: string;
  /** Secret. */
  readonly sessionToken?: string;
  /** Units of a table that is made. */
  readonly capacity?: { readonly read: number; readonly write: number };
}

/** How the API server of Kubernetes is reached; what is left out, a pod knows. */
export interface KubernetesAccess {
  readonly at: ConfigPlace;
  readonly namespace?: string;
  /** URL. */
  readonly address?: string;
  readonly tokenFile?: string;
  readonly caFile?: string;
}

/** Secrets of a Kubernetes cluster. */
export interface KubernetesConfig extends KubernetesAccess {
  readonly kind: 'kubernetes';
  /** What names the objects; any text. */
  readonly path: string;
  readonly haEnabled: boolean;
  readonly requestTimeoutSeconds: number;
}

/** The pod of the node, whose labels say what it is. */
export interface PodRegistration extends KubernetesAccess {
  readonly podName?: string;
  /** The active node replaces the pods of a changed StatefulSet, its own last. */
  readonly replacesPods: boolean;
}

/** A database that several nodes share. */
export type DatabaseConfig = (PostgresqlConfig | EtcdConfig | ConsulConfig | DynamodbConfig | KubernetesConfig) & {
  /** Of the HA lock; left out for the default. */
  readonly leaseSeconds?: number;
};

/** `ha_storage`: where the active node is elected, beside a storage that cannot do it itself. */
export type HaStorageConfig = DatabaseConfig;

export type StorageConfig =
  | { readonly kind: 'inmem' }
  | DatabaseConfig
  | {
      readonly kind: 'raft';
      /** The type that the stanza names, where it is another. */
      readonly declaredType?: 'file';
      readonly path: string;
      readonly nodeId?: string;
      /** Vault's: 1 (the tightest) to 10. */
      readonly performanceMultiplier: number;
      readonly trailingLogs?: number;
      readonly snapshotThreshold?: number;
      readonly maxEntrySize?: number;
      readonly minFreeSpace?: number;
      readonly retryJoin: readonly RetryJoinConfig[];
      readonly joinAsNonVoter: boolean;
      /** Of these one member votes; checked by `redundancyZoneError`. */
      readonly redundancyZone?: string;
      /** By which upgrades go, in the place of the program's; a version (`isVersion`). */
      readonly upgradeVersion?: string;
    };

/** `telemetry`. Addresses are `host:port`. */
export interface TelemetryConfig {
  readonly statsdAddress?: string;
  readonly statsiteAddress?: string;
  readonly dogstatsdAddress?: string;
  /** `name:value`, sent with every metric. */
  readonly dogstatsdTags: readonly string[];
  /** Of a collector that speaks OTLP over HTTP, without `/v1/…`. */
  readonly otlpEndpoint?: string;
  /** Secret: one may be a key. */
  readonly otlpHeaders: Readonly<Record<string, string>>;
  /** Whether gauges have the name of the machine in theirs. */
  readonly isNamed: boolean;
  /** What names begin with, in the place of `vault`. */
  readonly prefix?: string;
  /** Sets of labels that a metric may have. */
  readonly seriesMax?: number;
  /** The rule with the longest prefix of a name decides. */
  readonly filters: readonly { readonly allows: boolean; readonly prefix: string }[];
  /** Whether metrics are told that no rule is for. */
  readonly allowsOthers: boolean;
}

/** `seal "…" { … }`, but for key shares. What its options mean, the seal says that has the type. */
export interface SealStanza {
  readonly type: string;
  /** The type where the stanza has none: no two are the same. */
  readonly name: string;
  readonly priority: number;
  /** The cluster is to leave this seal. */
  readonly disabled: boolean;
  readonly options: ReadonlyMap<string, PlacedText>;
  readonly at: ConfigPlace;
}

/** `entropy "seal" { … }`: random bytes of a seal are mixed into keys. */
export interface EntropyStanza {
  /** Of the seal that gives them; undefined: the first that answers. */
  readonly sealName: string | undefined;
  readonly at: ConfigPlace;
}

/** A server's configuration, all files added up. Durations in seconds. */
export interface ServerConfig {
  readonly storage: StorageConfig;
  readonly haStorage?: HaStorageConfig;
  readonly registration?: ConsulRegistration;
  readonly podRegistration?: PodRegistration;
  readonly seals: readonly SealStanza[];
  /** `disable_sealwrap`: seals encrypt no values, but for those of their own. */
  readonly sealWrapDisabled?: boolean;
  readonly entropy?: EntropyStanza;
  readonly listeners: readonly ListenerConfig[];
  readonly apiAddr?: string;
  readonly clusterAddr?: string;
  readonly clusterName?: string;
  /** So old an authority of the cluster port gets a successor. */
  readonly clusterAuthorityTtlSeconds?: number;
  readonly ui: boolean;
  readonly logLevel?: string;
  readonly logFormat?: 'standard' | 'json';
  /** A file or a folder, where the log goes besides standard error. */
  readonly logFile?: string;
  readonly logRotateBytes?: number;
  readonly logRotateSeconds?: number;
  /** Older files that are kept; 0: all. -1: none. */
  readonly logRotateMaxFiles?: number;
  readonly defaultLeaseTtlSeconds?: number;
  readonly maxLeaseTtlSeconds?: number;
  readonly maxRequestDurationSeconds?: number;
  readonly cacheDisabled: boolean;
  readonly rawStorageEndpoint: boolean;
  readonly compatibility?: (typeof COMPATIBILITY_VALUES)[number];
  /** `hold_data_format` */
  readonly holdsFormat?: boolean;
  readonly reportedVersion?: string;
  readonly pidFile?: string;
  /**
   * `audit_log_folders`: absolute, none of them the root. Files of audit devices that requests enable lie below them.
   */
  readonly auditLogFolders?: readonly string[];
  /** `plugin_directory`: the programs of external plugins. */
  readonly pluginDirectory?: string;
  /** PKCS#11 libraries for managed keys, by lower-case name. */
  readonly kmsLibraries?: Readonly<
    Record<string, { readonly library: string; readonly hidesNodeSymbols?: boolean | undefined }>
  >;
  readonly pluginTmpdir?: string;
  readonly pluginFileUid?: number;
  /** `plugin_file_permissions`. */
  readonly pluginFileMode?: number;
  /** `database_hosts_without_tls`: valid host names, `*.DOMAIN`, addresses, CIDR blocks or `*`. */
  readonly hostsWithoutTls?: readonly string[];
  /** `namespaces_use_node_identity`. */
  readonly namespacesUseNodeIdentity?: boolean;
  /** `enable_unauthenticated_access`: what every listener serves without a token. */
  readonly opens?: readonly ListenerOpening[];
  /** `remove_irrevocable_lease_after`: counted from a lease's expiry. */
  readonly irrevocableLeaseSecondsMax?: number;
  readonly sizeLimits?: {
    readonly cubbyholeBytes?: number;
    readonly wrappedBytes?: number;
    readonly idempotencyBytes?: number;
    readonly metadataBytes?: number;
    readonly mountMetadataBytes?: number;
  };
  /** `enable_response_header_hostname`. */
  readonly sendsHostname?: boolean;
  /** `enable_response_header_raft_node_id`. */
  readonly sendsNodeId?: boolean;
  readonly telemetry?: TelemetryConfig;
  /** By the type of auth methods, or `all`. */
  readonly userLockout?: Readonly<Record<string, UserLockoutStanza>>;
  /** What a new cluster does first. */
  readonly seeds: readonly SeedRequest[];
  readonly notes: readonly ConfigNote[];
}

/** A block `user_lockout`. */
export interface UserLockoutStanza {
  readonly disabled?: boolean;
  readonly threshold?: number;
  readonly durationSeconds?: number;
  readonly counterResetSeconds?: number;
}

/** The values of the `compatibility` setting. */
export const COMPATIBILITY_VALUES = ['0.3', 'none'] as const;
