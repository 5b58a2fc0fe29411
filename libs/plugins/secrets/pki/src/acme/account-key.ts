import { createPublicKey } from 'node:crypto';
import type { KeyObject, webcrypto } from 'node:crypto';
import { calculateJwkThumbprint } from 'jose';
import type { JWK } from 'jose';
import { SIGNING_ALGORITHMS } from '@coffer/jwt-keys';
import { isDearKey, isSoundKey } from '@coffer/kernel';
import { AcmeProblem } from './problem.ts';

/** The key by which a client is known. */
export interface AccountKey {
  readonly key: KeyObject;
  /** The public part alone. */
  readonly jwk: JWK;
  /** RFC 7638: the same for the same key. */
  readonly thumbprint: string;
}

/** Strangers choose the key that they are checked with: larger ones would take long. In bits. */
const RSA_BITS = { least: 2048, most: 4096 };
const CURVES: readonly (string | undefined)[] = ['prime256v1', 'secp384r1', 'secp521r1'];

const unsupported = (what: string): AcmeProblem =>
  new AcmeProblem('badPublicKey', `${what}: expected RSA of 2048 to 4096 bits, P-256, P-384, P-521 or Ed25519`, {
    members: { algorithms: SIGNING_ALGORITHMS },
  });

/** @throws AcmeProblem */
export async function accountKeyOf(given: Readonly<Record<string, unknown>>): Promise<AccountKey> {
  if (given.d !== undefined) throw unsupported('a private key was sent in jwk');
  const key = imported(given as webcrypto.JsonWebKey);
  const { modulusLength: bits = 0, namedCurve } = key.asymmetricKeyDetails ?? {};
  const fits = {
    rsa: bits >= RSA_BITS.least && bits <= RSA_BITS.most && !isDearKey(key) && isSoundKey(key),
    ec: CURVES.includes(namedCurve),
    ed25519: true,
  };
  if (!fits[key.asymmetricKeyType as keyof typeof fits]) throw unsupported('unsupported key type');
  const jwk = key.export({ format: 'jwk' }) as JWK;
  return { key, jwk, thumbprint: await calculateJwkThumbprint(jwk) };
}

function imported(jwk: webcrypto.JsonWebKey): KeyObject {
  try {
    return createPublicKey({ key: jwk, format: 'jwk' });
  } catch (error) {
    throw new AcmeProblem('badPublicKey', 'jwk: expected a public key', { cause: error });
  }
}
