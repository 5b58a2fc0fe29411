import type { MixedRandom } from '@coffer/kernel';
import type { OpenKeyService } from '@coffer/sdk';

/** A `seal` stanza of the server's configuration. */
export interface ConfiguredSeal {
  /** Stored with what the service encrypts: it tells services of one type apart. */
  readonly name: string;
  readonly type: string;
  /** The lowest is asked first. */
  readonly priority: number;
  /** The cluster is to leave it. */
  readonly disabled: boolean;
  readonly open: OpenKeyService;
}

/** Random bytes of a seal for the keys that this node makes. */
export interface SealEntropy {
  readonly random: MixedRandom;
  /** Takes the bytes for keys that OpenSSL makes without `random`. */
  readonly seedLibrary: (bytes: Uint8Array) => Promise<void>;
  /** Of the seal that gives them; undefined: the first that answers. */
  readonly sealName: string | undefined;
}
