import type { Barrier } from '@coffer/barrier';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import type { Transactor } from '@coffer/storage';
import type { ManagedKeyProviders, ReservedFolder } from '@coffer/sdk';
import type { ActiveNode } from './active-node.ts';
import type { BuiltInMount } from './built-in-mount.ts';
import type { DependentFinder } from './dependents.ts';
import type { PluginSettings } from './external-plugins.ts';
import type { Hooks } from './hooks.ts';
import type { NodeLockout } from './lockout.ts';
import type { OffLoop } from './off-loop.ts';
import type { OtherNodes } from './other-nodes.ts';
import type { PluginSource } from './plugin-source.ts';
import type { PartRecordKinds } from './record-kinds.ts';
import type { ExternalEffects } from './replication.ts';
import type { Sites } from './sites.ts';
import type { SizeLimits } from './size-limits.ts';

/** The node's settings, as far as parts look at them. */
export interface PartSettings {
  /** Of this program. */
  readonly version: string;
  readonly systemTtl: { readonly defaultSeconds: number; readonly maxSeconds: number };
  /** Files of audit devices that requests enable lie below these. */
  readonly auditLogFolders: readonly string[];
  /** And not in these. */
  readonly reservedFolders?: readonly ReservedFolder[] | undefined;
  /** Mounts of namespaces may act as the node, at the places that its environment names. */
  readonly namespacesUseNodeIdentity: boolean;
  /** The entries of `database_hosts_without_tls`. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** The time from the expiry of an irrevocable lease until it is removed; undefined: never. */
  readonly irrevocableLeaseSecondsMax?: number | undefined;
  readonly sizeLimits: SizeLimits;
  readonly userLockout: NodeLockout;
  readonly externalPlugins?: PluginSettings | undefined;
  readonly managedKeyProviders?: ManagedKeyProviders | undefined;
  /** Others than nodes may write to the storage. */
  readonly othersWrite: boolean;
}

/** What every part of the core may use: it is there before the first one is made. */
export interface PartContext {
  readonly barrier: Barrier;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter: Meter;
  readonly settings: PartSettings;
  readonly plugins: PluginSource;
  /** Mounts that are always there. */
  readonly builtIn: readonly BuiltInMount[];
  /** Those of all parts, once all are made. */
  readonly dependentFinders: readonly DependentFinder[];
  /** Calls those of all parts, once all are made. */
  readonly hooks: Hooks;
  /** What all parts declare. */
  readonly recordKinds: PartRecordKinds;
  /** Threads for work that no client asked for. */
  readonly offLoop: OffLoop;
  /** A thread for reading files whose disk may hang: nothing else waits behind them. */
  readonly fileReads: OffLoop;
  readonly clusterId: () => string;
  /**
   * The one that this node belongs to, where the storage knows such. The state may be another one's, restored from a
   * snapshot: what it has done outside, that one does already.
   */
  readonly ownClusterId: () => string | undefined;
  /** Of the Raft cluster, which neither a restore nor replication changes. Undefined with other storage. */
  readonly raftClusterId: () => string | undefined;
  /** What `X-Vault-Index` says of a batch: a read with it sees what that wrote. */
  readonly stateToken: (index: number) => string;
  /** Of this node, for clients. */
  readonly apiAddress: string;
  readonly activeNode: ActiveNode;
  readonly otherNodes: OtherNodes;
  readonly sites: Sites;
  /** Left out where the storage cannot be replicated. */
  readonly effects?: ExternalEffects | undefined;
  /** Whether this node leads. */
  readonly isActive: () => boolean;
}
