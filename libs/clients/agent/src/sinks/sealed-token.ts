import { createCipheriv, createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync } from 'node:crypto';
import type { Random } from '@coffer/kernel';

/** The beginning of a public key of X25519 in DER (RFC 8410, section 4). */
const SPKI_PREFIX = Buffer.from('302a300506032b656e032100', 'hex');
const NONCE_BYTES = 12;
const KEY_BYTES = 32;

/**
 * Encrypts a token for the holder of an X25519 key, by AES-256-GCM, in the form that Vault's agent writes.
 *
 * @param publicKey of the other side, 32 bytes
 * @param derives whether the key comes from HKDF-SHA256 over the shared secret and both public keys
 * @see https://developer.hashicorp.com/vault/docs/agent-and-proxy/autoauth#encrypting-tokens
 */
export function sealedToken(
  token: string,
  { publicKey, derives, aad }: { readonly publicKey: Uint8Array; readonly derives: boolean; readonly aad: string },
  random: Random,
): string {
  const own = generateKeyPairSync('x25519');
  const ownPublic = own.publicKey.export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length);
  const other = createPublicKey({ key: Buffer.concat([SPKI_PREFIX, publicKey]), format: 'der', type: 'spki' });
  const shared = diffieHellman({ privateKey: own.privateKey, publicKey: other });
  // Both sides put the two public keys in the same order.
  const [salt, info] = Buffer.compare(ownPublic, publicKey) < 0 ? [ownPublic, publicKey] : [publicKey, ownPublic];
  const key = derives ? Buffer.from(hkdfSync('sha256', shared, salt, info, KEY_BYTES)) : shared;
  const nonce = Buffer.from(random.bytes(NONCE_BYTES));
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  if (aad !== '') cipher.setAAD(Buffer.from(aad, 'utf8'));
  const payload = Buffer.concat([cipher.update(token, 'utf8'), cipher.final(), cipher.getAuthTag()]);
  return JSON.stringify({
    curve25519_public_key: ownPublic.toString('base64'),
    nonce: nonce.toString('base64'),
    encrypted_payload: payload.toString('base64'),
  });
}
