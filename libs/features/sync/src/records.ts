/* What secrets sync stores. No record holds the value of a synced secret. */
import type { Owner } from '@coffer/core-api';
import { MountView, ReadOnlyMountView, placeOf } from '@coffer/core-records';
import type { ParsingReader } from '@coffer/core-records';
import { collection, singleton } from '@coffer/sdk';
import type { JsonObject, ReadableView, StorageView, UncertainWrite } from '@coffer/sdk';
import type { Granularity } from '@coffer/secret-store';
import type { Transaction } from '@coffer/storage';
import type { SyncedCopy } from './secrets-sync.ts';

/** Within a namespace. */
export const SYNC_PREFIX = 'sys/sync/';

export const viewIn = (tx: Transaction, namespaceId: string): StorageView =>
  new MountView(tx, placeOf(namespaceId) + SYNC_PREFIX);

export const readerIn = (reader: ParsingReader, namespaceId: string): ReadableView =>
  new ReadOnlyMountView(reader, placeOf(namespaceId) + SYNC_PREFIX);

export interface Config {
  readonly disabled: boolean;
  readonly queueCapacity: number;
  /** Set until an operator resumes. */
  readonly pausedBy?: 'restore' | 'promotion' | undefined;
  /** When the state last went back in time. Until a copy is verified again, it may be newer than its source. */
  readonly rolledBackMs: number;
  /** The pause began in a drill, whose writes are no newer than what the real cluster has synced meanwhile. */
  readonly wasDrill?: boolean;
  /** The operator has chosen to overwrite such copies. */
  readonly overwritesNewer?: boolean;
}

export const DEFAULT_CONFIG: Config = { disabled: false, queueCapacity: 1_000_000, rolledBackMs: 0 };

/** In the root namespace. Absent in a cluster that has never used sync. */
export const config = singleton<Config>('config');

/** How a secret becomes copies. An association keeps that of the time when it was set. */
export interface Naming {
  readonly template: string;
  readonly granularity: Granularity;
}

/** The fields of a destination that are set, by their names in the API. */
export interface Settings extends JsonObject {
  readonly secret_name_template?: string;
  readonly granularity?: Granularity;
  readonly custom_tags?: Readonly<Record<string, string>>;
  readonly allowed_ipv4_addresses?: readonly string[];
  readonly allowed_ipv6_addresses?: readonly string[];
  readonly allowed_ports?: readonly number[];
  readonly disable_strict_networking?: boolean;
  readonly identity_token_audience?: string;
  readonly identity_token_key?: string;
  readonly identity_token_ttl?: number;
  readonly app_name?: string;
  readonly enterprise_url?: string;
}

export interface Destination {
  readonly type: string;
  readonly name: string;
  /** Changes with each write. */
  readonly revision: string;
  /** Begins the owner tag of its copies. The same again if the destination is deleted and created again. */
  readonly owner: string;
  readonly settings: Settings;
  /** The client that chose the account. Read it with `configuredBy`. */
  readonly configured?: { readonly by: Owner | undefined; readonly revision: string };
  /** Keys that `custom_tags` had before. */
  readonly removedTags: readonly string[];
  /**
   * It is deleted with its last association. `retry` deletes all copies first, `force` tries each once, and `keep`
   * leaves them.
   */
  readonly purge?: 'retry' | 'force' | 'keep' | undefined;
}

/** Unknown if the stored owner is that of another revision. */
export const configuredBy = (destination: Destination | undefined): Owner | undefined =>
  destination?.configured?.revision === destination?.revision ? destination?.configured?.by : undefined;

/** By `<type>/<name>`, the ID of a destination. */
export const destinations = collection<Destination>('destination/');

export interface GithubApp {
  readonly id: number;
  readonly privateKey: string;
  readonly fingerprint: string;
  /** Empty for github.com. */
  readonly enterpriseUrl: string;
}

export const githubApps = collection<GithubApp>('github-app/');

/** A key of a secret, or null for the whole secret. */
export type SubKey = string | null;

/** The origin of the versions of a copy: see `CopyHistory`. Optional in stored records. */
export interface Provenance {
  /** The latest that sync wrote besides `version`, oldest first. */
  readonly earlierVersions?: readonly string[] | undefined;
  readonly uncertainWrites?: readonly UncertainWrite[] | undefined;
  readonly writeCount?: number | undefined;
  readonly isAdopted?: boolean | undefined;
  readonly wasEdited?: boolean | undefined;
}

/** What tells a stale read from a change at the destination: see `read-lag.ts`. */
export interface LastChange {
  readonly changedMs?: number | undefined;
  /** What reads showed before it: someone else's version, or an empty one for no value. */
  readonly replaced?: readonly string[] | undefined;
  /** The store has accepted the change, and a read has yet to confirm it. Plain updates need no confirmation. */
  readonly isUnconfirmed?: boolean | undefined;
  /** For how long reads have been seen to miss a write. */
  readonly lagMs?: number | undefined;
}

/** A name at the destination that an association has written, or was about to. */
export interface Copy extends Provenance, LastChange {
  readonly key: SubKey;
  readonly name: string;
  /** As the store reported them after the last write. */
  readonly version?: string | undefined;
  readonly createdMs?: number | undefined;
  /** Of what was written. Undefined if that is in doubt. */
  readonly digest?: string | undefined;
  /** Stored before the request is sent, and kept while its outcome is unknown. */
  readonly inFlight?: 'write' | 'delete' | undefined;
  /** When that write began, unless its attempt has ended: so only a leader change leaves it. */
  readonly sentMs?: number | undefined;
  /** When that write began, if the name was free. */
  readonly creatingMs?: number | undefined;
  /** During an adoption: the version that someone else wrote. */
  readonly foreignVersion?: string | undefined;
  /** The version of the deleted copy that the write recovers first. */
  readonly recoveredVersion?: string | undefined;
  /** See `WrittenSecret`. */
  readonly incomplete?: string | undefined;
  readonly possibleVersions?: readonly string[] | undefined;
  /** The value is written, and the steps after that are to be retried. */
  readonly isUnfinished?: boolean | undefined;
  /** The next attempt reads it even if its value has not changed. */
  readonly needsCheck?: boolean | undefined;
  /** Its next change, or the end of its deletion, waits for the store. */
  readonly isWaiting?: boolean | undefined;
  /** Since when it should be deleted. */
  readonly obsoleteMs?: number | undefined;
  /** Since when reads show one of `replaced` again. */
  readonly revertedMs?: number | undefined;
  /** It should be deleted, but that would destroy versions by others. `error` says why it is not disabled. */
  readonly left?: { readonly isReadable: boolean; readonly error?: string | undefined } | undefined;
  /** When a change at the destination was last found. */
  readonly driftMs?: number | undefined;
}

export type SyncStatus = SyncedCopy['sync_status'];

export interface Failure {
  /** Undefined if it concerns all copies. */
  readonly key?: SubKey | undefined;
  readonly status: SyncStatus;
  readonly message: string;
  /** It has paused the whole destination. */
  readonly isPause?: boolean | undefined;
}

export interface Association extends Naming {
  /** Differs from that of an earlier association of the same secret and destination. */
  readonly id: string;
  readonly createdMs: number;
  /** Optional in stored records. */
  readonly owner?: Owner | undefined;
  readonly mountUuid: string;
  /** When it was set: moving the mount renames no copy. */
  readonly mountPath: string;
  /** The secret before its first move, which renames no copy either. */
  readonly namedAfter?: Pick<Target, 'accessor' | 'secretName'> | undefined;
  /** Keys whose next write may replace someone else's secret. */
  readonly adopt: readonly SubKey[];
  readonly isRemoving: boolean;
  /** Counts changes, so that an attempt clears `isPending` only if there was none meanwhile. */
  readonly revision: number;
  readonly isPending: boolean;
  /** Its one entry in the due indexes. */
  readonly dueKey: string;
  /** From then on, an attempt also checks the copies whose values have not changed. */
  readonly checkMs: number;
  /** When the last such check began. It may take several attempts. */
  readonly checkedMs?: number | undefined;
  /** When it was last set, or all its copies were found or made current. */
  readonly verifiedMs: number;
  readonly updatedMs: number;
  readonly failedAttempts: number;
  readonly failures: readonly Failure[];
  readonly copies: readonly Copy[];
}

/** Names an association. */
export interface Target {
  readonly namespaceId: string;
  /** `<type>/<name>`. */
  readonly destination: string;
  readonly accessor: string;
  readonly secretName: string;
}

/** Names a secret. */
export type Source = Omit<Target, 'destination'>;

export const sourceId = ({ accessor, secretName }: Pick<Target, 'accessor' | 'secretName'>): string =>
  `${accessor}/${secretName}`;

export const associationId = (target: Target): string => `${target.destination}/${sourceId(target)}`;

export function parseSourceId(id: string): Pick<Target, 'accessor' | 'secretName'> {
  const slash = id.indexOf('/');
  return { accessor: id.slice(0, slash), secretName: id.slice(slash + 1) };
}

/** By `associationId`. */
export const associations = collection<Association>('association/');
/** By `sourceId`: the IDs of a secret's destinations. Unlike associations, no attempt changes them. */
export const sources = collection<readonly string[]>('source/');
/** By `<destination>/<name of the copy>`: the `sourceId` of the association that has the name. */
export const names = collection<string>('name/');
/**
 * By the same key: copies that a removed association has left, with its `sourceId`, until another takes
 * the name. They outlast their destination, which may be created again.
 */
export const leftCopies = collection<{ readonly source: string; readonly copy: Copy }>('left/');
