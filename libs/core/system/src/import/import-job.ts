import type { Secret } from '@coffer/kernel';
import type { BodyStream } from '@coffer/sdk';

/**
 * How far an import is:
 *
 * - `none`: there is none. So it is at first, after a stop, and where the node that worked on it leads no more
 * - `reading`: the source comes in
 * - `locked`: unseal keys of the source are needed
 * - `surveying`: the report grows; nothing is written
 * - `ready`: the report is whole, and a person decides
 * - `running`: data comes along
 * - `done`: all parts were gone through
 * - `failed`: `error` says why; what came along stays
 */
export type ImportState = 'none' | 'reading' | 'locked' | 'surveying' | 'ready' | 'running' | 'done' | 'failed';

/** Things of one kind that stay behind, or that nobody needs. */
export interface ImportRemainder {
  readonly what: string;
  readonly count: number;
  readonly why: string;
}

/** One part of the source: a mount with its data, all policies. */
export interface ImportPart {
  readonly name: string;
  /** RFC 3339, where it came along before: it is left as it is. */
  readonly cameAt?: string;
  /** Numbers of things by their kind. */
  readonly comes: Readonly<Record<string, number>>;
  readonly stays: readonly ImportRemainder[];
  readonly unneeded: readonly ImportRemainder[];
}

/** What became of a part. */
export interface ImportResult {
  readonly name: string;
  readonly made: number;
  readonly there: number;
  /** All that was refused; `failures` has the first ones. */
  readonly refused: number;
  readonly failures: readonly { readonly path: string; readonly reason: string }[];
}

/** What people see of an import. No key, token or value of either server is in it. */
export interface ImportStatus {
  readonly state: ImportState;
  /** `snapshot`, or the address of the server. */
  readonly source?: string;
  /** Wall-clock milliseconds. */
  readonly begunMs?: number;
  /** The display name of the token that began it. */
  readonly begunBy?: string;
  /** Bytes of the snapshot that have arrived. */
  readonly receivedBytes?: number;
  /** In `locked`: how many unseal keys open the source. */
  readonly keysNeeded?: number;
  /** Why it failed; in `locked`: why the last keys did not open the source. */
  readonly error?: string;
  readonly parts: readonly ImportPart[];
  /** The part that comes along now, and how many of its things were looked at. */
  readonly current?: { readonly name: string; readonly count: number };
  readonly results: readonly ImportResult[];
}

/** The person on whose behalf the source is read and the data written: each request is judged by this token. */
export interface ImportPerson {
  readonly token: Secret<string>;
  readonly displayName: string;
  readonly remoteAddress: string;
}

/** A running server whose `sys/raw` is open. */
export interface ImportServer {
  readonly address: string;
  readonly token: Secret<string>;
  /** PEM; undefined: the authorities that the machine knows. */
  readonly caCert: string | undefined;
}

/**
 * The one import of a cluster that people watch. The active node holds it in memory, and ends it with its lead: keys
 * and tokens of the source are gone then, and so is what was received of a snapshot.
 */
export interface ImportJobs {
  status(): ImportStatus;
  /**
   * Reads a snapshot as it comes in. Resolves when all of it is there.
   *
   * @throws RequestError where another import is under way, and for what is no whole snapshot
   */
  openSnapshot(archive: BodyStream, person: ImportPerson): Promise<void>;
  /** Begins to read a running server. @throws RequestError where another import is under way */
  openServer(server: ImportServer, person: ImportPerson): Promise<void>;
  /** Gives the unseal keys of a snapshot, and forgets them. @throws RequestError unless they are waited for */
  unlock(keys: readonly Secret<Uint8Array>[]): void;
  /** Takes over what the report says. @throws RequestError unless the report is whole */
  run(person: ImportPerson): void;
  /** Ends it in whatever state it is. What came along stays. */
  stop(): void;
}
