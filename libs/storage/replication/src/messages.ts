import type { StateRecord } from '@coffer/cluster';
import type { WriteOp } from '@coffer/storage';
import type { Addresses, KnownPrimary, Timeline } from './records.ts';

/** The most that the clocks of two sites may differ, in milliseconds: leases would end early or late. */
export const CLOCK_SKEW_MS_MAX = 60_000;
/** How long the primary holds a pull that finds nothing new, in milliseconds. */
export const HEARTBEAT_MS = 1000;
/** A peer that was silent for so long counts as disconnected, in milliseconds. */
export const SILENCE_MS_MAX = 5000;

/** What decides whether a site can store what another one writes. */
export interface Capacity {
  /** The newest data format that all of its nodes read. */
  readonly format: number;
  /** Whether one of its nodes has `hold_data_format` set. */
  readonly holdsFormat?: boolean;
  /** `max_entry_size`. */
  readonly entryBytesMax: number;
}

/** What a secondary says of itself in each request. */
export interface SecondaryInfo extends Capacity, Addresses {
  readonly nowMs: number;
}

/** Trades an activation token for a place in the replication set. */
export interface ActivateRequest extends SecondaryInfo {
  readonly clusterId: string;
  /** Of the identity that the site has from now on. */
  readonly certificate: string;
  /** Whether it could be promoted before its first snapshot. */
  readonly hasCopy: boolean;
}

/** Asks for the batches after a position, and acknowledges that the secondary has committed all before it. */
export interface PullRequest extends SecondaryInfo {
  readonly timelineId: string;
  readonly wal: number;
  readonly isFinal: boolean;
  /** The round-trip time of the last pull, in milliseconds. */
  readonly roundTripMs: number;
  /** Asks the primary to hash its state at the end of these batches. */
  readonly verifies: boolean;
  /** Of a performance secondary: the bound that its copy has, in milliseconds. */
  readonly maxStalenessMs?: number | undefined;
}

/** Whole batches, in order, as one list of operations. */
export interface Batches extends Addresses {
  readonly kind: 'batches';
  readonly ops: readonly WriteOp[];
  /** The primary's newest. */
  readonly timelineId: string;
  /** The position after them. */
  readonly wal: number;
  /** The primary had nothing more. */
  readonly isCurrent: boolean;
  /** For a performance secondary: it is current, and a quorum confirmed the leader after the pull had arrived. */
  readonly isConfirmed?: boolean;
  readonly isFinal: boolean;
  /** The primary hashes its state at `wal`. */
  readonly isCheckpoint: boolean;
  readonly keyVersion: string;
  readonly nowMs: number;
  /** How long the primary held the request, in milliseconds. */
  readonly heldMs: number;
}

export type PullReply =
  | Batches
  /** The primary's log no longer reaches back to the position. */
  | { readonly kind: 'gap' }
  /** The copy holds writes that the primary's history lacks. */
  | { readonly kind: 'diverged'; readonly history: readonly Timeline[] };

/** The keys that open the primary's values, in base64. */
export interface SharedKeys {
  readonly version: string;
  readonly keyring: string;
  readonly wrapKeys: string;
}

/** The primary, as far as a site knows. */
export interface Announcement {
  readonly primary: KnownPrimary | undefined;
  /** It is the site that says so, and takes writes. */
  readonly isSelf: boolean;
  /** That site was down until lately. */
  readonly isReturning?: boolean;
  /** How far its copy reaches; undefined on a primary, and before the bootstrap. */
  readonly position?: Pick<Copy, 'timelineId' | 'wal'> | undefined;
  /** In a reply: its copy holds all of the caller's, and more. */
  readonly isAhead?: boolean;
  /** The caller has left the set, and can no longer be promoted. In a reply: the primary has stored that. */
  readonly hasLeft?: boolean;
}

/** The copied records at one position. */
export interface Copy {
  readonly timelineId: string;
  readonly wal: number;
  readonly pages: AsyncIterable<readonly StateRecord[]>;
}

/** What a performance secondary has the primary's active node do. The nodes define the kinds and their encoding. */
export interface ForwardCall {
  readonly kind: string;
  readonly payload: Uint8Array;
}

export interface ForwardReply {
  readonly payload: Uint8Array;
  /** A copy at this position has all that the call has read or written. */
  readonly wal: number;
}

/**
 * The calls between sites. Each rejects with a ReplicationError, with the reason of its signal, or with a StorageError
 * `corrupt` if the other site's data is damaged.
 */
export interface SiteCalls {
  activate(request: ActivateRequest, signal: AbortSignal): Promise<KnownPrimary>;
  pull(request: PullRequest, signal: AbortSignal): Promise<PullReply>;
  /** The primary holds its state open until the signal is aborted. */
  snapshot(request: SecondaryInfo, signal: AbortSignal): Promise<Copy>;
  /** @param request the position of the values that the keys have to open */
  keys(request: Pick<Copy, 'timelineId' | 'wal'>, signal: AbortSignal): Promise<SharedKeys>;
  /** Trades the hashes of a checkpoint. */
  checksum(request: { readonly wal: number; readonly hash: string }, signal: AbortSignal): Promise<{ hash: string }>;
  /** Has the primary verify its own data: see `SiteStore.verify`. */
  verify(request: object, signal: AbortSignal): Promise<object>;
  announce(request: Announcement, signal: AbortSignal): Promise<Announcement>;
  /** Only after the code `interrupted`, or an abort, may it have taken effect. */
  forward(call: ForwardCall, signal: AbortSignal): Promise<ForwardReply>;
}
