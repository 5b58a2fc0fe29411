import type { MountEvent } from './mount-event.ts';
import type { JsonObject } from './request.ts';
import type { ReadableView } from './storage-view.ts';

/** The current value of a secret. Times are in milliseconds since 1970. */
export interface SyncedValue {
  readonly data: JsonObject;
  readonly changedMs: number;
  /** When it is deleted without a write or an event, if ever. */
  readonly expiresMs?: number | undefined;
}

/** What secrets sync needs of a secrets engine. `name` is the `secret_name` of an association. */
export interface SyncSource {
  /** The path below the mount whose read returns the value. @throws RequestError for a name of the wrong form */
  readonly readPath: (name: string) => string;
  /** The secret that an event may have changed. */
  readonly nameOf: (event: Pick<MountEvent, 'path'>) => string | undefined;
  /**
   * @returns undefined if the secret is deleted, which deletes its copies
   * @throws if it exists but cannot be read
   */
  readonly read: (view: ReadableView, name: string, nowMs: number) => Promise<SyncedValue | undefined>;
}
