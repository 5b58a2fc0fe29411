import { combine } from '@coffer/barrier';
import { readBlob, unwrapBySeal } from './auto-unseal.ts';
import type { SourceSeal } from './auto-unseal.ts';
import { openGcm } from './open-gcm.ts';
import { SourceError } from './source-error.ts';
import { parseEntry } from './unpack.ts';
import { numberOf } from '../go-values.ts';

export const KEYRING = 'core/keyring';
/** The root key, encrypted by the seal. */
const STORED_KEYS = 'core/hsm/barrier-unseal-keys';
const SEAL_CONFIG = 'core/seal-config';
const TERM_BYTES = 4;
/** `version`: 2 binds a value to its key. */
const VERSION = { plain: 1, bound: 2 } as const;

/** Asks for one of the unseal keys that are needed; `number` counts from 1. */
export type AskShare = (number: number, needed: number) => Promise<Uint8Array>;

type ReadStored = (key: string) => Promise<Uint8Array | undefined>;

interface StoredKeyring {
  readonly RotationConfig?: unknown;
  readonly Keys: readonly { readonly Term: unknown; readonly Value: string }[];
}

/**
 * The encryption of Vault's storage. Each value is `term (4) ‖ version (1) ‖ nonce (12) ‖ ciphertext ‖ tag (16)`,
 * AES-256-GCM; its keys lie in `core/keyring`, encrypted by the root key.
 */
export class OldBarrier {
  readonly #keys: ReadonlyMap<number, Uint8Array>;

  /** The keyring as JSON, without its keys. */
  readonly keyringSettings: Uint8Array;

  private constructor(keys: ReadonlyMap<number, Uint8Array>, rotation: unknown) {
    this.keyringSettings = Buffer.from(JSON.stringify({ RotationConfig: rotation }));
    this.#keys = keys;
  }

  /**
   * @param read gives values as they are stored
   * @param kind what errors call the source
   * @throws SourceError `wrong-keys`, or `unreadable` where it was never initialised
   */
  static async open(
    read: ReadStored,
    ask: AskShare,
    seals: readonly SourceSeal[] = [],
    kind = 'snapshot',
  ): Promise<OldBarrier> {
    const keyring = await read(KEYRING);
    if (!keyring) throw new SourceError('unreadable', `there is no ${KEYRING}: this is not Vault storage`);
    const version = keyring[TERM_BYTES] ?? 0;
    if (version > VERSION.bound)
      throw new SourceError(
        'unreadable',
        `the source has the newer storage version ${String(version)}: upgrade Coffer`,
      );
    const rootKey = await rootKeyOf(read, ask, seals, kind);
    const { Keys: keys, RotationConfig: rotation } = parseEntry(
      opened(keyring, KEYRING, rootKey, kind),
    ) as StoredKeyring;
    return new OldBarrier(
      new Map(keys.map(({ Term: term, Value: key }) => [numberOf(term), Buffer.from(key, 'base64')])),
      rotation,
    );
  }

  /** @throws SourceError `unreadable` */
  decrypt(key: string, value: Uint8Array): Uint8Array {
    const term = value.length < TERM_BYTES ? -1 : Buffer.from(value.subarray(0, TERM_BYTES)).readUInt32BE();
    const termKey = this.#keys.get(term);
    const plain = termKey && decrypted(value, key, termKey);
    if (!plain) throw new SourceError('unreadable', `the entry ${key} cannot be decrypted: it is corrupt`);
    return plain;
  }
}

/** @throws SourceError `wrong-keys` */
async function rootKeyOf(
  read: ReadStored,
  ask: AskShare,
  seals: readonly SourceSeal[],
  kind: string,
): Promise<Uint8Array> {
  const record = await read(SEAL_CONFIG);
  if (!record) throw new SourceError('unreadable', `there is no ${SEAL_CONFIG}: this is not Vault storage`);
  const { type = 'shamir', secret_threshold: threshold = 1 } = parseEntry(record) as {
    readonly type?: string;
    readonly secret_threshold?: unknown;
  };
  const stored = await read(STORED_KEYS);
  if (type !== 'shamir') return firstKey(await unwrapBySeal(type, stored ?? new Uint8Array(), seals));
  const needed = numberOf(threshold);
  const shares: Uint8Array[] = [];
  while (shares.length < needed) shares.push(await ask(shares.length + 1, needed));
  const unsealKey = combined(shares);
  // Without stored keys, which came with Vault 1.3, people share the root key itself.
  if (!stored) return unsealKey;
  // The ciphertext of this blob is `nonce ‖ ciphertext ‖ tag`.
  const plain = openGcm(readBlob(stored).ciphertext, unsealKey);
  if (!plain) throw wrongKeys(kind);
  return firstKey(plain);
}

const wrongKeys = (kind: string): SourceError =>
  new SourceError('wrong-keys', `the unseal keys do not decrypt this ${kind}`);

function combined(shares: readonly Uint8Array[]): Uint8Array {
  const [only = new Uint8Array()] = shares;
  if (shares.length === 1) return only;
  try {
    return combine(shares);
  } catch (cause) {
    throw new SourceError('wrong-keys', `the unseal keys do not belong together: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** The seal protects a list of keys, of which the first is the root key. */
function firstKey(plain: Uint8Array): Uint8Array {
  const [key = ''] = JSON.parse(Buffer.from(plain).toString('utf8')) as readonly string[];
  return Buffer.from(key, 'base64');
}

function opened(value: Uint8Array, key: string, by: Uint8Array, kind: string): Uint8Array {
  const plain = decrypted(value, key, by);
  if (!plain) throw wrongKeys(kind);
  return plain;
}

function decrypted(value: Uint8Array, key: string, by: Uint8Array): Uint8Array | undefined {
  const version = value[TERM_BYTES];
  const sealed = value.subarray(TERM_BYTES + 1);
  if (version === VERSION.bound) return openGcm(sealed, by, Buffer.from(key));
  return version === VERSION.plain ? openGcm(sealed, by) : undefined;
}
