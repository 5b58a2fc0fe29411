import type { CommittedLog, StateRecord, StateSnapshot } from '@coffer/cluster';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import type { Capacity, ForwardCall, SharedKeys, SiteCalls } from './messages.ts';
import type {
  Addresses,
  DisabledRecord,
  Identity,
  LostWrites,
  Peer,
  Position,
  Records,
  ReplicationSet,
  SiteRecord,
} from './records.ts';

/** What one batch changes. `null` deletes a record. */
export interface Change {
  readonly site?: SiteRecord | DisabledRecord;
  readonly set?: ReplicationSet | null;
  readonly position?: Position | null;
  /** Ciphertext of the primary. */
  readonly ops?: readonly WriteOp[];
  /** The site must rotate its encryption key before it writes: another one has used the newest, and may go on. */
  readonly rotatesKey?: true;
  /** Beside `rotatesKey`: it has all writes of that site. */
  readonly isLossless?: boolean;
}

/** The site's own records in a state that replaces the present one. */
export interface InstalledRecords {
  readonly site: SiteRecord;
  readonly position: Position;
  /** See `StagedCopy.reportLostWrites`. */
  readonly lostWrites: ReadonlyMap<string, Uint8Array> | undefined;
}

/** Where a site left the history of its primary, and what it wrote afterwards. */
export interface Fork {
  /** The last WAL number that both have; undefined if they share no history. */
  readonly wal: number | undefined;
  /** This site's state has no write after this wall-clock time. */
  readonly endMs: number;
  /** The primary's history goes on with a promotion, so all its later writes have a new encryption key. */
  readonly isPromotion: boolean;
  /** From this site's log, by storage key. */
  readonly written: ReadonlyMap<string, { readonly writes: number; readonly deletes: number }>;
  readonly isLogComplete: boolean;
}

/** Where and when a site saved its state before replacing it. */
export type SavedState = Pick<LostWrites, 'timeMs' | 'snapshotPath' | 'nodeId'>;

/** A downloaded snapshot. */
export interface StagedCopy {
  /** Decrypts every record. @throws StorageError `corrupt` */
  verify(keys: SharedKeys, signal: AbortSignal): Promise<void>;
  /** Compares it with the present state. @returns the report's records in plaintext, by storage key */
  reportLostWrites(
    keys: SharedKeys,
    fork: Fork,
    saved: SavedState,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Uint8Array>>;
  /**
   * Puts it in place of the state on all nodes, in one step, and keeps the site's seal.
   *
   * @param records called once no other write can come before the switch
   */
  install(keys: SharedKeys, records: () => InstalledRecords, signal: AbortSignal): Promise<void>;
  discard(): Promise<void>;
}

/** A site's storage, on its Raft leader and for one term. Writes reject with a StorageError once that is over. */
export interface SiteStore {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The Raft term. */
  readonly epoch: number;
  readonly log: Pick<CommittedLog, 'read' | 'bytesAfter' | 'endOfTerm'>;
  records(): Records;
  appliedIndex(): number;
  /** Resolves when this node has applied every write that any leader acknowledged before the call. */
  readBarrier(): Promise<void>;
  /** @returns what ends it */
  onApplied(listener: () => void): () => void;
  /** Commits one batch, behind all that were written before. @returns its Raft index */
  commit(change: Change): Promise<number>;
  /** Whether a primary's services may write. They may not until this says so. Takes effect at once. */
  allowWrites(isAllowed: boolean): void;
  snapshot(): Promise<Pick<StateSnapshot, 'index' | 'pages' | 'close'>>;
  stage(pages: AsyncIterable<readonly StateRecord[]>): Promise<StagedCopy>;
  /** Scrubs this node's storage, and decrypts every record. @throws StorageError `corrupt` */
  verify(signal: AbortSignal): Promise<void>;
  /** Saves the state as a snapshot file. @returns its path */
  backUp(): Promise<string>;
  /** Changes whenever there is a new key. */
  keyVersion(): string;
  exportKeys(): Promise<SharedKeys>;
  /** @returns false, and stores nothing, if this site has keys that these lack */
  importKeys(keys: SharedKeys): Promise<boolean>;
  /** What this site's nodes can store. */
  capacity(): Capacity;
  /** The data format that a secondary must support. */
  format(): number;
  /** Those of all nodes. */
  addresses(): Addresses;
}

/** Calls to one other site. */
export interface SiteLink extends SiteCalls {
  close(): void;
}

/** All that a site does to the world goes through these, so that a simulation can stand in for them. */
export interface SiteDeps {
  readonly store: SiteStore;
  /** @param peer asked before each call, since its addresses change */
  readonly connect: (self: Pick<SiteRecord, 'identity' | 'serverName'>, peer: () => Peer) => SiteLink;
  /** Serves a call of a performance secondary. @returns undefined if nothing was done, since this node is not active */
  readonly serveForwarded: (call: ForwardCall, siteId: string, signal: AbortSignal) => Promise<Uint8Array | undefined>;
  readonly newIdentity: () => Promise<Identity>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}
