import type { MaybePromise } from '@coffer/kernel';
import type { MountContext } from './engine.ts';
import type { MountEvent } from './mount-event.ts';
import type { JsonObject } from './request.ts';
import type { ReadableView, StorageView } from './storage-view.ts';

/** A version of a secret. Times in milliseconds since 1970; 0: none, or nobody knows. */
export interface SecretVersion {
  readonly version: number;
  readonly createdMs: number;
  /** May lie ahead. */
  readonly deletedMs: number;
  readonly destroyed: boolean;
  /** The clients that made and deleted it, as the type keeps them. */
  readonly createdBy?: JsonObject;
  readonly deletedBy?: JsonObject;
  /** Undefined where it is gone for good. */
  readonly data?: JsonObject | null;
}

/** A secret with all that belongs to it, as it passes from one mount to another. */
export interface WholeSecret {
  /** The oldest first. */
  readonly versions: readonly SecretVersion[];
  /** Texts that operators attached; null: none. */
  readonly customMetadata: Readonly<Record<string, string>> | null;
  /** What the type keeps beside these. Another type leaves it out. */
  readonly settings?: JsonObject;
}

/** A request that a client would have to make: policies judge by it. */
export interface AskedRequest {
  /** Below the mount. */
  readonly path: string;
  readonly data: JsonObject;
}

/** One that shows something, or brings back what was deleted. */
export interface AskedRead extends AskedRequest {
  readonly operation: 'read' | 'update';
}

/** See `SecretTree.casState`. */
interface CasState {
  /** Changes with each write of the secret or its metadata. It must reveal nothing of the data. */
  readonly revision: string;
  /** Whether the secret may be replaced only with check-and-set. */
  readonly isRequired: boolean;
}

/** A secret that is about to be written by a copy, a move or a recovery. */
export interface ArrivingSecret {
  readonly mount: MountContext;
  /** Still holds the secret that is replaced, if any. */
  readonly view: ReadableView;
  readonly name: string;
  readonly secret: WholeSecret;
  /** The mount that it comes from, if that has the same type of tree. */
  readonly source: { readonly mount: MountContext; readonly view: ReadableView } | undefined;
  /** Whether the caller could send this write to the destination. */
  readonly mayWrite: (request: AskedRequest) => boolean;
  /** `rename` is a move within the mount. A recovery is a `copy`. */
  readonly kind: 'copy' | 'move' | 'rename';
  readonly nowMs: number;
  /** Adds a warning to the response; equal ones are returned once. */
  readonly warn: (text: string) => void;
}

/** The newest version of a secret, if that can be read. */
export interface CurrentVersion {
  readonly version: number;
  readonly createdMs: number;
  readonly data: JsonObject;
}

/** What the core needs to rotate values of secrets. */
export interface RotatableSecrets {
  /** The secret that an event of the mount is about, if any. */
  readonly nameOf: (event: MountEvent) => string | undefined;
  readonly current: (view: ReadableView, name: string, nowMs: number) => Promise<CurrentVersion | undefined>;
  /**
   * Writes a version with these values and all other keys of the current one, which must exist. It sends the event of
   * a write.
   *
   * @returns the number of the new version
   */
  readonly patch: (
    mount: MountContext,
    view: StorageView,
    name: string,
    values: Readonly<Record<string, string>>,
  ) => Promise<number>;
  /** As `patch`, in a state that a restore is about to install. It sends no event. */
  readonly patchRestored: (
    view: StorageView,
    name: string,
    values: JsonObject,
    mount: { readonly options: Readonly<Record<string, string>>; readonly nowMs: number },
  ) => Promise<number>;
  readonly events: Readonly<Record<'rotated' | 'failed', MountEvent['type']>>;
}

/**
 * What a type that keeps secrets by path tells of them, so that the core can find, copy and move them. A secret has a
 * name, such as `app/db`; that of a folder is '' or ends with `/`.
 */
export interface SecretTree {
  /**
   * Keys of the mount's view that begin so are secrets; the rest is the name. All other records of a secret lie at
   * `<word>/<name>` and below.
   */
  readonly prefix: string;
  /** Paths, below the mount, of the requests that would do the same. */
  readonly listPath: (folder: string) => string;
  /** Each shows something of a secret, the first one its data. */
  readonly readPaths: (name: string) => readonly [string, ...string[]];
  /** Requests that it takes to see all that was ever written to it and is not gone for good. */
  readonly reads: (name: string, secret: WholeSecret, nowMs: number) => readonly AskedRead[];
  /** Removes it with all its versions. */
  readonly deletePath: (name: string) => string;
  readonly writes: (name: string, secret: WholeSecret) => readonly AskedRequest[];
  /** Types of the events by which those who listen hear of the same (`MountEvents`). */
  readonly events: { readonly written: MountEvent['type']; readonly removed: MountEvent['type'] };
  /** Texts that operators attached; left out where there is no such thing. */
  readonly customMetadata?: (view: ReadableView, name: string) => MaybePromise<WholeSecret['customMetadata']>;
  /** Event types for expiry dates in custom metadata, which the core sends. The engine must call `trackExpiry`. */
  readonly expiryEvents?: Readonly<Record<'expiring' | 'expired', MountEvent['type']>>;
  /** Left out by a type without versions. */
  readonly rotatable?: RotatableSecrets;
  readonly take: (view: ReadableView, name: string) => MaybePromise<WholeSecret | undefined>;
  /** Of a type with check-and-set: the state of a stored secret, which an overwrite is checked against. */
  readonly casState?: (mount: MountContext, view: ReadableView, name: string) => Promise<CasState | undefined>;
  /** The secret as the mount's settings let it be stored. Left out: as it is. */
  readonly admit?: (arriving: ArrivingSecret) => MaybePromise<WholeSecret>;
  /**
   * Writes it in the place of whatever is there.
   *
   * @throws RequestError `bad-request` for what the type cannot keep
   */
  readonly put: (view: StorageView, name: string, secret: WholeSecret, nowMs: number) => MaybePromise<void>;
  /** Deletes it with all its versions. */
  readonly remove: (view: StorageView, name: string) => MaybePromise<void>;
}
