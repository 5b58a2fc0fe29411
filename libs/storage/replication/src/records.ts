/** What a site's storage keeps for itself. Nothing below it is copied. */
export const SITE_PREFIX = 'core/replication/';
/** `SiteRecord`, under the keyring. */
export const SITE_KEY = `${SITE_PREFIX}site`;
/** `Position`, in the clear: it is written with every batch, and would use up the shared encryption key. */
export const POSITION_KEY = `${SITE_PREFIX}position`;
/** `LostWrites`, under the keyring. */
export const LOST_WRITES_KEY = `${SITE_PREFIX}lost-writes`;
/** Empty, since it is installed with snapshots that the cluster cannot decrypt yet: see `Records.isHeld`. */
export const RESTORE_HOLD_KEY = `${SITE_PREFIX}restore-hold`;
/** An empty record that exists from the restore of another cluster's snapshot until this cluster takes over. */
export const TAKEOVER_PENDING_KEY = `${SITE_PREFIX}takeover-pending`;
/** `ReplicationSet`, under the keyring. It is copied like any other record. */
export const SET_KEY = 'core/cluster/replication';

/** The one list of what is not copied. The keyring and the seal wrap keys are sent apart, and stored by each site. */
export const LOCAL_PREFIXES: readonly string[] = [SITE_PREFIX, 'core/seal/', 'core/raft/'];
export const LOCAL_KEYS: ReadonlySet<string> = new Set([
  'core/keyring',
  'core/key-usage',
  'core/restored',
  'core/seal-config',
  'core/cluster/tls',
  'core/migration',
  'core/newest-program',
]);

/** Whether each site has a value of its own under a storage key. */
export const isSiteLocal = (key: string): boolean =>
  key.startsWith('core/') && (LOCAL_KEYS.has(key) || LOCAL_PREFIXES.some((prefix) => key.startsWith(prefix)));

/** A site's certificate authority, in PEM. Its nodes sign their own certificates with it. */
export interface Identity {
  readonly certificate: string;
  readonly key: string;
}

/** Where a site is found. */
export interface Addresses {
  readonly clusterAddresses: readonly string[];
  readonly apiAddress: string;
}

/** A site as others know it. */
export interface Peer extends Addresses {
  readonly id: string;
  /** Of its `Identity`. */
  readonly certificate: string;
}

/** One promotion of a site. */
export interface Promoted {
  readonly siteId: string;
  /** Raised by each promotion. It grows along one history, and says nothing across a fork. */
  readonly generation: number;
}

/** The last promotion of a primary. Primaries are ordered by their `Lineage`, not by this. */
export interface Rank extends Promoted {
  /** Wall-clock milliseconds. */
  readonly promotedMs: number;
}

/** The last promotion of a primary, and those that came before it: see `succeeds`. */
export interface Lineage extends Promoted {
  /** The generation at which the site took over from another. Undoing its own demotion does not change that. */
  readonly since: number;
  /** The last known promotion of each other site. */
  readonly predecessors: readonly Promoted[];
}

/**
 * What one Raft leader of a primary wrote. Batches have WAL numbers, which grow along the whole history: a batch's
 * number is its Raft index on that site, plus `offset`.
 */
export interface Timeline extends Rank {
  readonly id: string;
  /** The last WAL number of the timeline before it. */
  readonly start: number;
  readonly offset: number;
}

/** The settings of a site that serves clients while it is a secondary. */
export interface PerformanceConfig {
  readonly maxStalenessMs: number;
  /** Paths of the auth methods whose batch logins it serves, with their namespace: `team/auth/approle/`. */
  readonly localLogins: readonly string[];
}

export const DEFAULT_PERFORMANCE: PerformanceConfig = { maxStalenessMs: 30_000, localLogins: [] };

/** A site that was revoked, or whose `max_staleness` was lowered, serves as before until it learns of that. */
export interface FormerBound {
  readonly id: string;
  readonly certificate: string;
  /** Wall-clock time by which it has stopped. */
  readonly untilMs: number;
}

/**
 * Why a site does not follow the primary. `joining`: it has no copy yet. `drill`: it has left the set. `unfenced`: it
 * was replaced as the primary, and may not know. `fenced`: it knows.
 */
export type MemberState = 'joining' | 'drill' | 'unfenced' | 'fenced';

/** A site as its replication set lists it. */
export interface Member extends Peer {
  /** Of the site's Raft cluster. */
  readonly clusterId: string;
  /** Absent for a site that only takes part in disaster recovery. */
  readonly performance?: PerformanceConfig | undefined;
  /** Read it with `memberState`. */
  readonly state?: MemberState | undefined;
}

/** An activation token, as the primary remembers it. */
export interface Activation {
  /** Of the site that it admits. */
  readonly id: string;
  /** Of the identity in the token. */
  readonly certificate: string;
  readonly expiresMs: number;
  /** The Raft cluster that used it. */
  readonly usedBy?: string;
  readonly isRevoked?: true;
  readonly performance?: PerformanceConfig | undefined;
}

/** The settings of `sys/replication/dr/config`. */
export interface ReplicationConfig {
  readonly wait: 'none' | 'keys' | 'all';
  readonly strict: boolean;
  readonly waitTimeoutMs: number;
  readonly spoolBytesMax: number;
  readonly verifyIntervalMs: number;
  /** When a primary serves no clients while it is `Unconfirmed`. Optional in stored records: never. */
  readonly requireConfirmation?: 'never' | 'startup' | 'always';
}

export const DEFAULT_CONFIG: ReplicationConfig = {
  wait: 'keys',
  strict: false,
  waitTimeoutMs: 2000,
  spoolBytesMax: 2 ** 30,
  verifyIntervalMs: 3_600_000,
  requireConfirmation: 'never',
};

/** What all sites share. Only the primary writes it. */
export interface ReplicationSet {
  readonly id: string;
  /** The Raft cluster that webhooks and snapshot schedules are bound to, whichever site is the primary. */
  readonly ownerId: string;
  /** The oldest first; never empty. */
  readonly history: readonly Timeline[];
  /** Outlasts the timelines. In stored records it may be missing or outdated, so read it with `lineageOf`. */
  readonly lineage?: Lineage | undefined;
  /** With the primary. */
  readonly sites: readonly Member[];
  readonly formerBounds?: readonly FormerBound[] | undefined;
  readonly activations: readonly Activation[];
  /** The certificates of the last revoked sites, which are told so: silence would look like a disaster. */
  readonly revoked?: readonly string[];
  readonly config: ReplicationConfig;
}

/** A secondary that has read from this site since it became the primary. */
export interface Follower {
  readonly id: string;
  /** It has everything up to this Raft index. All nodes keep their log from there on. */
  readonly index: number;
  /** It has finished its bootstrap, so writes may wait for it. */
  readonly isStreaming: boolean;
}

/** The primary that a secondary follows. */
export interface KnownPrimary extends Peer {
  readonly rank: Rank;
  /** Optional in stored records: see `lineageOfPrimary`. */
  readonly lineage?: Lineage | undefined;
}

/** Of a primary: the secondaries that may have been promoted. */
export interface Unconfirmed {
  readonly siteIds: readonly string[];
  /** `replaced`: it is about to be fenced. `overridden`: an operator has resumed it. */
  readonly cause: 'startup' | 'disconnected' | 'replaced' | 'overridden';
  /** `SiteRecord.epoch` when it was written. */
  readonly epoch: number;
}

/** The role of a site in a replication set. */
export interface SiteRecord {
  /** Of the Raft cluster. In any other, as after a restore of a snapshot, the record means nothing. */
  readonly clusterId: string;
  readonly mode: 'primary' | 'secondary';
  readonly id: string;
  readonly setId: string;
  /** By which sites ask for each other on the cluster port. Strangers do not know it. */
  readonly serverName: string;
  readonly identity: Identity;
  /** The one address that other sites use in place of those of the nodes. */
  readonly advertised?: string | undefined;
  readonly followers: readonly Follower[];
  /** Of a primary: the Raft term that its newest timeline belongs to. */
  readonly epoch?: number | undefined;
  /** Of a primary that may have been replaced while it was down: background work waits until then. */
  readonly pausedUntilMs?: number | undefined;
  /** Read it with `unconfirmedOf`. */
  readonly unconfirmed?: Unconfirmed | undefined;
  readonly primary?: KnownPrimary | undefined;
  /** From `update_primary_addrs`: tried before those that the primary gives. */
  readonly primaryAddresses?: readonly string[] | undefined;
  /** An operator made it forget its primary: it follows none until it is given one. */
  readonly isDetached?: boolean | undefined;
  /** How it stopped being the primary, until it follows another one. A demoted site still serves its log. */
  readonly formerPrimary?: 'demoted' | 'fenced' | undefined;
  /** Its generation when it was last the primary. It never uses one twice, even if that history is discarded. */
  readonly lastGeneration?: number | undefined;
  /** Other primaries whose order to this one is ambiguous, until one of the two follows the other. */
  readonly conflicts?: readonly KnownPrimary[] | undefined;
  /** An operator's order: take a snapshot now, or only if the histories have diverged. */
  readonly resync?: 'now' | 'if-diverged' | undefined;
  /** Its copy had another hash than the primary's state. */
  readonly isCorrupted?: boolean | undefined;
  /** The clock skew was over the limit when it was last measured, which needs a primary that responds. */
  readonly isClockSkewed?: boolean | undefined;
  /** It was in a drill when it was enabled, and still holds that copy until its bootstrap. */
  readonly wasDrill?: boolean | undefined;
  /** See `DisabledRecord`. */
  readonly activationKey?: string | undefined;
  /** SHA-256 of each operation token, in hex. */
  readonly operationTokens?: readonly string[] | undefined;
}

/** What stays of a `SiteRecord` when replication is disabled. */
export interface DisabledRecord {
  readonly clusterId: string;
  readonly mode: 'disabled';
  /** See `ReplicationSet.ownerId`. */
  readonly ownerId?: string | undefined;
  /** It holds a copy whose credentials are still in use elsewhere. */
  readonly isDrill?: boolean | undefined;
  /** The private key of `generate-public-key`, in PEM. */
  readonly activationKey?: string | undefined;
}

/** When a performance secondary's copy was last known to be current, by the wall clock of its own leader. */
export interface Freshness {
  /** The copy has every write that the primary acknowledged before this time. */
  readonly sinceMs: number;
  readonly storedMs: number;
}

/** How far a secondary's copy reaches. Its timeline is the last one of the copied history. */
export interface Position {
  readonly wal: number;
  /** When the copy last had everything, by the primary's wall clock. */
  readonly timeMs: number;
  /** The primary was demoted here when it last responded. */
  readonly isFinal: boolean;
  /** Of the primary's keys that this site has stored. */
  readonly keyVersion: string;
  /** Without it, the copy is not served. */
  readonly freshness?: Freshness | undefined;
}

/** What a site had written that the primary which replaced it never got. */
export interface LostWrites {
  readonly timeMs: number;
  /** Of the site's former state, on the node `nodeId`. */
  readonly snapshotPath: string;
  readonly nodeId: string;
  /** The last WAL number that both had; 0 if unknown. */
  readonly forkWal: number;
  readonly mounts: readonly { readonly path: string; readonly writes: number; readonly deletes: number }[];
  /** Leases that only the former state has. */
  readonly leasesToRevoke: readonly string[];
  /** Leases that ended in the former state, and live in the new one. */
  readonly revocationsToRepeat: readonly string[];
  /** How many further records hold the whole report. Optional in stored records, which then have only these lists. */
  readonly pages?: number;
}

/** The records of a site at one moment. */
export interface Records {
  readonly site: SiteRecord | DisabledRecord | undefined;
  /** Undefined until the bootstrap of a secondary is done. */
  readonly set: ReplicationSet | undefined;
  readonly position: Position | undefined;
  /** A snapshot was restored on hold: the cluster has no external effects, whatever its role. */
  readonly isHeld?: boolean;
  /** See `TAKEOVER_PENDING_KEY`. */
  readonly awaitsTakeover?: boolean;
}

/** The site's record, while replication is enabled. */
export const enabledSite = ({ site }: Records): SiteRecord | undefined =>
  site?.mode === 'disabled' ? undefined : site;
