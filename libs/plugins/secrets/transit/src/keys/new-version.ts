import { usingThenWipe } from '@coffer/kernel';
import type { MountContext, OffLoop } from '@coffer/sdk';
import type { Key, KeyVersion } from './key.ts';
import { typeOf } from './key.ts';
import { makingPair } from '@coffer/x509';

const HMAC_KEY_BYTES = 32;

/** Key material of chance. */
export async function newVersion(
  { random, clock }: Pick<MountContext, 'random' | 'clock'>,
  offLoop: OffLoop,
  key: Pick<Key, 'type' | 'parameterSet' | 'hmacKeyBytes'>,
): Promise<KeyVersion> {
  const { aead, rsaBits, curve, isEd25519, wholeSigner, kem } = typeOf(key);
  const bytes = (length: number): string =>
    usingThenWipe(random.bytes(length), (raw) => Buffer.from(raw.buffer, raw.byteOffset, length).toString('base64'));
  const createdMs = clock.nowMs();
  const kind = rsaBits ?? curve?.name ?? wholeSigner ?? kem ?? (isEd25519 ? 'ed25519' : undefined);
  if (kind !== undefined) return { createdMs, ...(await offLoop(makingPair, kind)), hmacKey: bytes(HMAC_KEY_BYTES) };
  const secret = bytes(aead?.keyBytes ?? key.hmacKeyBytes);
  return { createdMs, secret, publicKey: '', hmacKey: aead ? bytes(HMAC_KEY_BYTES) : secret };
}

/** Whether a key gets versions that are made here. */
export const mayRotate = (key: Key): boolean => !key.isSoftDeleted && (!key.isImported || key.allowsImportedRotation);

/** A key with one more version that was made here: with it, it counts as one of our own, as in Vault. */
export const rotated = (key: Key, version: KeyVersion): Key => ({ ...withVersion(key, version), isImported: false });

/** A key with one more version, which is used from now on. */
export function withVersion(key: Key, version: KeyVersion): Key {
  const latestVersion = key.latestVersion + 1;
  return { ...key, latestVersion, versions: { ...key.versions, [String(latestVersion)]: version } };
}
