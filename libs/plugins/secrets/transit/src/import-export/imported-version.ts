import { createPrivateKey, createPublicKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { bringsOwnCurve, isDearKey, isDearSecret, isSoundKey, normalizePem } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { Key, KeyVersion } from '../keys/key.ts';
import { typeOf } from '../keys/key.ts';

const HMAC_KEY_BYTES = 32;

/** A version of bytes that were made elsewhere. @param bytes PKCS #8 of a pair. @throws RequestError */
export function importedSecret(mount: Pick<MountContext, 'random' | 'clock'>, key: Key, bytes: Buffer): KeyVersion {
  const { aead, isHmac, isEd25519 } = typeOf(key);
  const common = { createdMs: mount.clock.nowMs(), hmacKey: ownHmacKey(mount) };
  if (!aead && !isHmac) {
    if (bringsOwnCurve(bytes) || isDearSecret(bytes))
      throw badRequest(`error importing key: expected a key of type ${key.type}`);
    const privateKey = readKey(() => createPrivateKey({ key: bytes, format: 'der', type: 'pkcs8' }), key.type);
    const publicKey = checkedPublic(key, createPublicKey(privateKey));
    checkSound(privateKey);
    // The seed is taken from the end of what is stored, and some programs put the public half there.
    const stored = isEd25519 ? privateKey.export({ format: 'der', type: 'pkcs8' }) : bytes;
    return { ...common, secret: stored.toString('base64'), publicKey };
  }
  const fits = isHmac ? bytes.length >= 32 && bytes.length <= 512 : bytes.length === aead?.keyBytes;
  if (!fits)
    throw badRequest(`error importing key: invalid key size ${String(bytes.length)} bytes for key type ${key.type}`);
  const secret = bytes.toString('base64');
  return { ...common, secret, publicKey: '', hmacKey: isHmac ? secret : common.hmacKey };
}

/**
 * A version whose private half stays elsewhere: it verifies and encrypts.
 *
 * @param pem a public key
 * @throws RequestError
 */
export function importedPublic(mount: Pick<MountContext, 'random' | 'clock'>, key: Key, pem: string): KeyVersion {
  const { aead, isHmac } = typeOf(key);
  if (aead || isHmac || key.isDerived) throw badRequest('provided type does not support public_key import');
  const publicKey = checkedPublic(
    key,
    readKey(() => createPublicKey(normalizePem(pem)), key.type),
  );
  return { createdMs: mount.clock.nowMs(), hmacKey: ownHmacKey(mount), secret: '', publicKey };
}

const ownHmacKey = ({ random }: Pick<MountContext, 'random'>): string =>
  Buffer.from(random.bytes(HMAC_KEY_BYTES)).toString('base64');

function readKey(read: () => KeyObject, type: string): KeyObject {
  try {
    return read();
  } catch {
    // OpenSSL names its own functions alone.
    throw badRequest(`error importing key: expected a key of type ${type}`);
  }
}

/** @throws RequestError for a key of another type */
function checkedPublic(key: Key, publicKey: KeyObject): string {
  const { rsaBits, curve, wholeSigner, kem } = typeOf(key);
  const { asymmetricKeyType: kind, asymmetricKeyDetails: details } = publicKey;
  const fits = rsaBits
    ? kind === 'rsa' && details?.modulusLength === rsaBits
    : curve
      ? kind === 'ec' && details?.namedCurve === curve.name
      : kind === (wholeSigner ?? kem ?? 'ed25519');
  if (!fits) throw badRequest(`error importing key: expected a key of type ${key.type}`);
  if (isDearKey(publicKey)) throw badRequest('error importing key: the RSA public exponent is too large');
  checkSound(publicKey);
  return publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
}

/** @throws RequestError */
function checkSound(key: KeyObject): void {
  if (!isSoundKey(key)) throw badRequest('error importing key: the key parameters are inconsistent');
}
