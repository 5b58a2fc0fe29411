import { constants, createPublicKey, publicEncrypt, randomFillSync } from 'node:crypto';
import { OAEP_HASHES } from './messages.ts';
import type { Done, KeyChoice, Mechanism, OaepHash } from './messages.ts';
import type { TokenSession } from './token-session.ts';

const CKA = { CLASS: 0, LABEL: 3, KEY_TYPE: 0x100, ID: 0x102, MODULUS: 0x120, PUBLIC_EXPONENT: 0x122 };
const CKM = { AES_GCM: 0x1087, RSA_PKCS_OAEP: 9 };
const CKZ_DATA_SPECIFIED = 1;
/** `CKO_…` and `CKK_…` of each kind of key. */
const KINDS = { 'AES key': [4, 0x1f], 'private RSA key': [3, 0], 'public RSA key': [2, 0] } as const;
type Kind = keyof typeof KINDS;

const NONCE_BYTES = 12;
const TAG_BITS = 128;
const RSA_BITS_MIN = 2048;

/** With AES, the nonce stands before the ciphertext. @throws Error */
export function encrypt(session: TokenSession, key: KeyChoice, plaintext: Uint8Array, inToken: boolean): Done {
  const mechanism = key.mechanism ?? mechanismOf(session, key);
  if (mechanism === 'RSA_PKCS_OAEP') return { mechanism, bytes: encryptByRsa(session, key, plaintext, inToken) };
  const nonce = randomFillSync(session.library.room(NONCE_BYTES));
  const text = session.crypt('Encrypt', gcm(session, nonce), theOne(session, key, 'AES key'), plaintext);
  // Read only now: a token in FIPS mode writes a nonce of its own there.
  return { mechanism, bytes: Buffer.concat([nonce, text]) };
}

/**
 * Each key of the name is tried: a newer one may have been given the same label.
 *
 * @param own where it is an AES key, no RSA key is used: anybody can encrypt for those, so a writer of the storage
 * could have the node unseal by a key that he chose
 * @throws Error
 */
export function decrypt(session: TokenSession, key: KeyChoice, bytes: Uint8Array, own: KeyChoice): Done {
  const isAes = key.mechanism === 'AES_GCM';
  if (!isAes && (own.mechanism ? own.mechanism === 'AES_GCM' : keysOf(session, own, 'AES key').length > 0))
    throw new Error(
      'the value was encrypted by an RSA key, but the seal has an AES key. If the RSA key is the previous key, ' +
        'unseal with it, then configure the AES key and send SIGHUP',
    );
  const kind = isAes ? 'AES key' : 'private RSA key';
  const mechanism = isAes ? gcm(session, bytes.subarray(0, NONCE_BYTES)) : oaep(session, key.hash);
  let failure: unknown = missing(key, kind);
  for (const object of keysOf(session, key, kind)) {
    try {
      return { bytes: session.crypt('Decrypt', mechanism, object, isAes ? bytes.subarray(NONCE_BYTES) : bytes) };
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

function mechanismOf(session: TokenSession, key: KeyChoice): Mechanism {
  if (keysOf(session, key, 'AES key').length > 0) return 'AES_GCM';
  if (keysOf(session, key, 'private RSA key').length > 0) return 'RSA_PKCS_OAEP';
  throw missing(key, 'AES or RSA key');
}

/** Smart cards and small modules have no operations with public keys. */
function encryptByRsa(session: TokenSession, key: KeyChoice, plaintext: Uint8Array, inToken: boolean): Uint8Array {
  const own = theOne(session, key, 'private RSA key');
  const numberOf = (type: number): string => Buffer.from(session.attribute(own, type)).toString('base64url');
  const jwk = { kty: 'RSA', n: numberOf(CKA.MODULUS), e: numberOf(CKA.PUBLIC_EXPONENT) };
  const half = createPublicKey({ format: 'jwk', key: jwk });
  if ((half.asymmetricKeyDetails?.modulusLength ?? 0) < RSA_BITS_MIN)
    throw new Error(`the RSA key with ${nameOf(key)} is too short: expected ${String(RSA_BITS_MIN)} bits or more`);
  if (inToken)
    return session.crypt('Encrypt', oaep(session, key.hash), theOne(session, key, 'public RSA key'), plaintext);
  return publicEncrypt({ key: half, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: key.hash }, plaintext);
}

/** With `CK_GCM_PARAMS`, and no additional data. */
function gcm({ library }: TokenSession, nonce: Uint8Array): Uint8Array {
  const parameters = library.struct(nonce, nonce.length, nonce.length * 8, 0, 0, TAG_BITS);
  return library.struct(CKM.AES_GCM, parameters, parameters.length);
}

/** With `CK_RSA_PKCS_OAEP_PARAMS`, and no label. */
function oaep({ library }: TokenSession, hash: OaepHash): Uint8Array {
  const parameters = library.struct(...OAEP_HASHES[hash], CKZ_DATA_SPECIFIED, 0, 0);
  return library.struct(CKM.RSA_PKCS_OAEP, parameters, parameters.length);
}

function keysOf(session: TokenSession, { label, id }: KeyChoice, kind: Kind): readonly bigint[] {
  const [objectClass, keyType] = KINDS[kind];
  return session.find([
    [CKA.CLASS, objectClass],
    [CKA.KEY_TYPE, keyType],
    ...(label === '' ? [] : [[CKA.LABEL, Buffer.from(label)] as const]),
    ...(id === '' ? [] : [[CKA.ID, Buffer.from(id, 'hex')] as const]),
  ]);
}

function theOne(session: TokenSession, key: KeyChoice, kind: Kind): bigint {
  const [first, second] = keysOf(session, key, kind);
  if (first === undefined) throw missing(key, kind);
  if (second !== undefined)
    throw new Error(`the token has more than one ${kind} with ${nameOf(key)}: select one with key_label and key_id`);
  return first;
}

const missing = (key: KeyChoice, kind: string): Error => new Error(`the token has no ${kind} with ${nameOf(key)}`);

export const nameOf = ({ label, id }: Pick<KeyChoice, 'label' | 'id'>): string =>
  [label && `the label "${label}"`, id && `the id 0x${id}`].filter(Boolean).join(' and ');
