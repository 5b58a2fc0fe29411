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
 * - `verifying`, `verified`: the job is a verification, which writes nothing
 * - `failed`: `error` says why; what came along stays
 */
export type ImportState =
  'none' | 'reading' | 'locked' | 'surveying' | 'ready' | 'running' | 'done' | 'verifying' | 'verified' | 'failed';

/** Things of one kind that stay behind, or that nobody needs. */
export interface ImportRemainder {
  readonly what: string;
  readonly count: number;
  readonly why: string;
  readonly remedy?: string;
}

/** One part of the source: a mount with its data, all policies. */
export interface ImportPart {
  readonly name: string;
  /** When it was last imported, in RFC 3339. */
  readonly cameAt?: string;
  /** It was imported without a record of its objects, so changes in the source are not applied. */
  readonly skipped?: true;
  readonly changes?: Readonly<Record<'create' | 'update' | 'delete', number>>;
  /** Objects that were changed in Coffer: with any, the import is refused. */
  readonly conflicts?: readonly { readonly object: string; readonly reason: string }[];
  /** Numbers of things by their kind. */
  readonly comes: Readonly<Record<string, number>>;
  readonly stays: readonly ImportRemainder[];
  readonly unneeded: readonly ImportRemainder[];
}

/** What became of a part. */
export interface ImportResult {
  readonly name: string;
  readonly made: number;
  readonly updated: number;
  readonly deleted: number;
  readonly there: number;
  /** All that was refused; `failures` has the first ones. */
  readonly refused: number;
  readonly failures: readonly { readonly path: string; readonly reason: string }[];
  /** The number of warnings; `warnings` has the first ones. */
  readonly warned?: number;
  readonly warnings?: readonly { readonly object: string; readonly message: string }[];
}

/** The outcome of a comparison with the source, or of the evaluation of its audit log. */
export interface ImportVerification {
  readonly result: 'passed' | 'different' | 'incomplete';
  readonly tables: readonly {
    readonly title: string;
    readonly columns: readonly string[];
    readonly rows: readonly (readonly (string | number)[])[];
    readonly omitted: number;
  }[];
}

export interface ImportRunOptions {
  /** Hold the imported mounts until the cut-over. */
  readonly hold: boolean;
  /** Import into a scratch server, and return to `ready`. */
  readonly dryRun: boolean;
}

/** What people see of an import. No key, token or value of either server is in it. */
export interface ImportStatus {
  readonly state: ImportState;
  /** `snapshot`, `audit log`, or the address of the server. */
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
  /** `results` are those of a dry run. */
  readonly isDryRun?: boolean;
  readonly isVerification?: boolean;
  readonly verification?: ImportVerification;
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
  run(person: ImportPerson, options: ImportRunOptions): void;
  /** Begins to compare a running server with this one. @throws RequestError where an import is under way */
  verifyServer(server: ImportServer, person: ImportPerson): Promise<void>;
  /** Evaluates an audit log as it comes in. Resolves at its end. @throws RequestError where an import is under way */
  verifyAuditLog(log: BodyStream, person: ImportPerson): Promise<void>;
  /** Ends it in whatever state it is. What came along stays. */
  stop(): void;
}
