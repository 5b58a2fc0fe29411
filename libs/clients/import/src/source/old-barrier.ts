import { createDecipheriv } from 'node:crypto';
import { combine } from '@coffer/barrier';
import { readMessage } from './message.ts';
import { SourceError } from './source-error.ts';
import { parseEntry } from './unpack.ts';
import { numberOf } from '../go-values.ts';

const KEYRING = 'core/keyring';
/** The root key, encrypted by the seal. */
const STORED_KEYS = 'core/hsm/barrier-unseal-keys';
const SEAL_CONFIG = 'core/seal-config';
const TERM_BYTES = 4;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** `version`: 2 binds a value to its key. */
const VERSION = { plain: 1, bound: 2 } as const;

/** Asks for one of the unseal keys that are needed; `number` counts from 1. */
export type AskShare = (number: number, needed: number) => Promise<Uint8Array>;

type ReadStored = (key: string) => Promise<Uint8Array | undefined>;

interface StoredKeyring {
  readonly Keys: readonly { readonly Term: unknown; readonly Value: string }[];
}

/**
 * The encryption of Vault's storage. Each value is `term (4) ‖ version (1) ‖ nonce (12) ‖ ciphertext ‖ tag (16)`,
 * AES-256-GCM; its keys lie in `core/keyring`, encrypted by the root key.
 */
export class OldBarrier {
  readonly #keys: ReadonlyMap<number, Uint8Array>;

  private constructor(keys: ReadonlyMap<number, Uint8Array>) {
    this.#keys = keys;
  }

  /**
   * @param read gives values as they are stored
   * @throws SourceError `wrong-keys`, or `unreadable` where it was never initialised
   */
  static async open(read: ReadStored, ask: AskShare): Promise<OldBarrier> {
    const keyring = await read(KEYRING);
    if (!keyring) throw new SourceError('unreadable', `there is no ${KEYRING}: this is no storage of a Vault`);
    const needed = await sharesNeeded(read);
    const shares: Uint8Array[] = [];
    while (shares.length < needed) shares.push(await ask(shares.length + 1, needed));
    const unsealKey = combined(shares);
    const stored = await read(STORED_KEYS);
    // Without stored keys, which came with Vault 1.3, people share the root key itself.
    const rootKey = stored ? rootKeyOf(stored, unsealKey) : unsealKey;
    const { Keys: keys } = parseEntry(opened(keyring, KEYRING, rootKey)) as StoredKeyring;
    return new OldBarrier(
      new Map(keys.map(({ Term: term, Value: key }) => [numberOf(term), Buffer.from(key, 'base64')])),
    );
  }

  /** @throws SourceError `unreadable` */
  decrypt(key: string, value: Uint8Array): Uint8Array {
    const term = value.length < TERM_BYTES ? -1 : Buffer.from(value.subarray(0, TERM_BYTES)).readUInt32BE();
    const termKey = this.#keys.get(term);
    const plain = termKey && decrypted(value, key, termKey);
    if (!plain) throw new SourceError('unreadable', `the entry ${key} does not open: its bytes were changed`);
    return plain;
  }
}

/** How many key shares open it. @throws SourceError `wrong-keys` where none do */
async function sharesNeeded(read: ReadStored): Promise<number> {
  const record = await read(SEAL_CONFIG);
  if (!record) throw new SourceError('unreadable', `there is no ${SEAL_CONFIG}: this is no storage of a Vault`);
  const { type = 'shamir', secret_threshold: needed = 1 } = parseEntry(record) as {
    readonly type?: string;
    readonly secret_threshold?: unknown;
  };
  if (type === 'shamir') return numberOf(needed);
  throw new SourceError(
    'wrong-keys',
    `the server unseals itself by a seal of type "${type}", and recovery keys decrypt nothing. Name the running server in place of the snapshot, or change its seal to key shares first`,
  );
}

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

/** The seal's record: a message whose first field is `nonce ‖ ciphertext ‖ tag` of a list of keys. */
function rootKeyOf(stored: Uint8Array, unsealKey: Uint8Array): Uint8Array {
  const blob = readMessage(stored).bytes(1);
  const plain = openGcm(blob, unsealKey);
  if (!plain) throw new SourceError('wrong-keys', 'the unseal keys do not open this snapshot');
  const [key = ''] = JSON.parse(Buffer.from(plain).toString('utf8')) as readonly string[];
  return Buffer.from(key, 'base64');
}

function opened(value: Uint8Array, key: string, by: Uint8Array): Uint8Array {
  const plain = decrypted(value, key, by);
  if (!plain) throw new SourceError('wrong-keys', 'the unseal keys do not open this snapshot');
  return plain;
}

function decrypted(value: Uint8Array, key: string, by: Uint8Array): Uint8Array | undefined {
  const version = value[TERM_BYTES];
  const sealed = value.subarray(TERM_BYTES + 1);
  if (version === VERSION.bound) return openGcm(sealed, by, Buffer.from(key));
  return version === VERSION.plain ? openGcm(sealed, by) : undefined;
}

/** `nonce ‖ ciphertext ‖ tag`. Undefined where key or bytes are wrong. */
function openGcm(sealed: Uint8Array, key: Uint8Array, boundTo?: Uint8Array): Uint8Array | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES || key.length !== 32) return undefined;
  const decipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, NONCE_BYTES));
  if (boundTo) decipher.setAAD(boundTo);
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const start = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    return Buffer.concat([start, decipher.final()]);
  } catch {
    // What `final` throws says that the tag is wrong, which the caller explains.
    return undefined;
  }
}
