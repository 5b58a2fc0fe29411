import type { MaybePromise } from '@coffer/kernel';
import type { StorageView } from './storage-view.ts';

/** What a mount tells those who listen (`sys/events/subscribe`, webhooks) that it has done. It holds no secret. */
export interface MountEvent {
  /** As clients ask for it: the engine's name, and what was done, as in `kv-v2/data-write`. */
  readonly type: `${string}/${string}`;
  /** The path that was asked, below the mount: `data/app`. */
  readonly path: string;
  /**
   * Where the data is that it is about, below the mount. Who may `subscribe` there hears of it; where it is left out,
   * who may do so at `path`.
   */
  readonly dataPath?: string;
  /** Whether who has read the data should read it again. */
  readonly modified: boolean;
  /** What else there is to say, by name. */
  readonly details?: Readonly<Record<string, string>>;
}

/** Tells what a mount does. */
export interface MountEvents {
  /**
   * Sends an event with what `view` writes: nobody hears of a write that is refused, and who listens hears of each that
   * is acknowledged. Costs next to nothing while nobody listens.
   */
  send(view: StorageView, event: MountEvent): MaybePromise<void>;
}
