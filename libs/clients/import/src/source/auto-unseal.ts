import type { ProtobufMessage } from '@coffer/protobuf';
import { readMessage } from './message.ts';
import { openGcm } from './open-gcm.ts';
import { SourceError } from './source-error.ts';

/** The KMS of a `seal` block of the source's configuration. */
export interface SourceSeal {
  readonly type: string;
  /** @param ciphertext in the form that Coffer's seal of this type stores */
  decrypt(ciphertext: Uint8Array): Promise<Uint8Array>;
}

/** Fields of the message in which Vault stores a value that a seal has encrypted. */
const BLOB = { ciphertext: 1, nonce: 2, keyInfo: 5 } as const;
const KEY_INFO = { keyId: 3, wrappedKey: 5 } as const;
/** A value with a generation (field 1, a number) has one such message for each seal, in field 2. */
const GENERATION_TAG = 0x08;

type Unwrap = (blob: ProtobufMessage, seal: SourceSeal) => Promise<Uint8Array>;

const directly: Unwrap = (blob, seal) => seal.decrypt(blob.bytes(BLOB.ciphertext));

/** The KMS decrypts a data key, which decrypts the value. Early releases had the KMS encrypt the value itself. */
const byDataKey =
  (ciphertextOf: (wrappedKey: Buffer, keyId: string) => Uint8Array): Unwrap =>
  async (blob, seal) => {
    const info = blob.message(BLOB.keyInfo);
    const wrappedKey = info?.bytes(KEY_INFO.wrappedKey);
    if (!info || !wrappedKey?.length) return directly(blob, seal);
    const dataKey = await seal.decrypt(ciphertextOf(wrappedKey, info.text(KEY_INFO.keyId)));
    const plain = openGcm(Buffer.concat([blob.bytes(BLOB.nonce), blob.bytes(BLOB.ciphertext)]), dataKey);
    if (!plain) throw new Error('the data key does not decrypt the root key');
    return plain;
  };

/** Azure needs the key's version. The wrapped key is stored as bytes or as base64 text, which RSA output never is. */
function azureCiphertext(wrappedKey: Buffer, version: string): Uint8Array {
  const text = wrappedKey.toString('latin1');
  const bytes = /^[\w+/-]+=*$/.test(text) ? Buffer.from(text, 'base64') : wrappedKey;
  return Buffer.from(`${version}:${bytes.toString('base64url')}`);
}

const UNWRAP: ReadonlyMap<string, Unwrap> = new Map([
  ['transit', directly],
  ['awskms', byDataKey((key) => key)],
  ['gcpckms', byDataKey((key) => key)],
  ['azurekeyvault', byDataKey(azureCiphertext)],
]);

/**
 * Decrypts the stored root key of a source with auto-unseal.
 *
 * @param type of the source's seal
 * @throws SourceError `wrong-keys`
 */
export async function unwrapBySeal(
  type: string,
  stored: Uint8Array,
  seals: readonly SourceSeal[],
): Promise<Uint8Array> {
  const uses = `the source uses auto-unseal ("${type}")`;
  const unwrap = UNWRAP.get(type);
  if (!unwrap)
    throw new SourceError(
      'wrong-keys',
      `${uses}, whose stored keys Coffer cannot decrypt. Import from the running server, or migrate its seal to Shamir first`,
    );
  const seal = seals.find((candidate) => candidate.type === type);
  if (!seal)
    throw new SourceError(
      'wrong-keys',
      `${uses}, and recovery keys cannot decrypt its data. Run "coffer operator import" with -seal-config and a file that has its seal "${type}" block, or import from the running server`,
    );
  const record = readMessage(stored);
  const blob = stored[0] === GENERATION_TAG ? (record.messages(2)[0] ?? record) : record;
  try {
    return await unwrap(blob, seal);
  } catch (cause) {
    const text = `seal "${type}" failed to decrypt the source's root key: ${(cause as Error).message}`;
    throw new SourceError('wrong-keys', text, { cause });
  }
}
