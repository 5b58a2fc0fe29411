import { createPrivateKey, createPublicKey } from 'node:crypto';
import { isSoundKey, normalizePem, onceForEach } from '@coffer/kernel';
import { badRequest, collection, invalidField, refuseDearKey, singleton } from '@coffer/sdk';
import type { ManagedKeyRef, OffLoop, ReadableView } from '@coffer/sdk';
import { makingPair } from '@coffer/x509';
import type { WholeSigner } from '@coffer/x509';
import type { Pki } from '../pki.ts';

export type KeyKind = 'rsa' | 'ec' | 'ed25519' | 'ml-dsa';

/** A key that issuers have, or will have. */
export interface Key {
  readonly name: string;
  readonly type: KeyKind;
  /** Of ML-DSA the number of its parameter set; 0 for Ed25519. */
  readonly bits: number;
  /** Secret. PKCS #8 as base64; empty for a managed key. */
  readonly secret: string;
  readonly managedKey?: ManagedKeyRef;
  /** SubjectPublicKeyInfo as base64. */
  readonly publicKey: string;
}

/** By their ids. */
export const keys = collection<Key>('key/');
export const defaultKey = singleton<{ readonly id: string }>('config/keys');

/** By their bits, OpenSSL's names. */
const CURVES: Readonly<Record<number, string>> = {
  224: 'secp224r1',
  256: 'prime256v1',
  384: 'secp384r1',
  521: 'secp521r1',
};

/** What a client says of a new key. */
export interface KindWish {
  readonly key_type: string;
  /** 0 for the usual ones. Without effect on keys of ML-DSA, which have parameter sets. */
  readonly key_bits: number;
  readonly parameter_set?: string | undefined;
}

const PARAMETER_SETS: readonly string[] = ['44', '65', '87'];

/** @returns as `Key` has them. @throws RequestError */
export function checkedBits({ key_type: type, key_bits: bits, parameter_set: set = '' }: KindWish): number {
  if (type === 'ed25519' || type === 'any') return 0;
  if (type === 'ml-dsa') {
    if (PARAMETER_SETS.includes(set)) return Number(set);
    throw invalidField('parameter_set', `expected ${PARAMETER_SETS.join(', ')} for key type ml-dsa, got "${set}"`);
  }
  if (type === 'ec') {
    if (bits === 0) return 256;
    if (CURVES[bits] === undefined) throw badRequest(`unsupported bit length for EC key: ${String(bits)}`);
    return bits;
  }
  if (type !== 'rsa') throw badRequest(`unknown key type ${type}`);
  if (bits === 0) return 2048;
  if (bits < 2048) throw badRequest(`RSA keys < 2048 bits are unsafe and not supported: got ${String(bits)}`);
  if (![2048, 3072, 4096, 8192].includes(bits)) throw badRequest(`unsupported bit length for RSA key: ${String(bits)}`);
  return bits;
}

/** Of the hash in a signature by RSA; 0 for the usual one. @throws RequestError */
export function checkHashBits(bits: number): void {
  if (![0, 256, 384, 512].includes(bits)) throw badRequest(`unsupported hash signature algorithm: ${String(bits)}`);
}

/** @throws RequestError */
export async function makeKey(offLoop: OffLoop, wish: KindWish, name = ''): Promise<Key> {
  const bits = checkedBits(wish);
  if (wish.key_type === 'any') throw badRequest('unknown key type any');
  const type = wish.key_type as KeyKind;
  const kind = type === 'rsa' ? bits : type === 'ec' ? (CURVES[bits] ?? '') : wholeSignerOf({ type, bits });
  return { name, type, bits, ...(await offLoop(makingPair, kind)) };
}

/** OpenSSL's name of a kind that is neither RSA nor a curve. */
export const wholeSignerOf = ({ type, bits }: Pick<Key, 'type' | 'bits'>): WholeSigner =>
  type === 'ml-dsa' ? (`ml-dsa-${String(bits)}` as WholeSigner) : 'ed25519';

/** A key from PEM in any of its forms. @param sentIn the field that it was sent in. @throws RequestError */
export function readKey(pem: string, name: string, sentIn = 'pem_bundle'): Key {
  const { secret, half, kind } = readPair(pem, sentIn);
  // OpenSSL checks by the public half what it signs.
  refuseDearKey(sentIn, half);
  if (!isSoundKey(secret)) throw invalidField(sentIn, 'invalid private key: its parameters are inconsistent');
  return {
    name,
    ...kind,
    secret: secret.export({ format: 'der', type: 'pkcs8' }).toString('base64'),
    publicKey: half.export({ format: 'der', type: 'spki' }).toString('base64'),
  };
}

function readPair(pem: string, sentIn: string) {
  try {
    const secret = createPrivateKey(normalizePem(pem));
    return { secret, half: createPublicKey(secret), kind: kindOf(secret) };
  } catch {
    // OpenSSL names its own functions alone.
    throw invalidField(sentIn, 'expected an unencrypted private key');
  }
}

/** @throws RequestError for keys of other kinds */
export function kindOf(key: ReturnType<typeof createPublicKey>): Pick<Key, 'type' | 'bits'> {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = key;
  if (type === 'rsa') return { type, bits: details?.modulusLength ?? 0 };
  if (type === 'ed25519') return { type, bits: 0 };
  const set = PARAMETER_SETS.find((each) => type === `ml-dsa-${each}`);
  if (set !== undefined) return { type: 'ml-dsa', bits: Number(set) };
  const bits = Object.entries(CURVES).find(([, curve]) => curve === details?.namedCurve)?.[0];
  if (type === 'ec' && bits !== undefined) return { type, bits: Number(bits) };
  throw badRequest(`unsupported key type ${String(type)}`);
}

/** To read a key takes longer than to sign by it. */
export const secretOf = onceForEach(({ secret }: Key) =>
  createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' }),
);

/** @param reference an id, a name, or `default`. @throws RequestError where there is none */
export async function findKey(
  view: ReadableView,
  reference: string,
): Promise<{ readonly id: string; readonly key: Key }> {
  const found = await lookUpKey(view, reference);
  if (!found) throw badRequest(`unable to find PKI key for reference: ${reference}`);
  return found;
}

/** As `findKey`, but returns undefined where there is none. */
export async function lookUpKey(
  view: ReadableView,
  reference: string,
): Promise<{ readonly id: string; readonly key: Key } | undefined> {
  const wanted = reference === 'default' ? ((await defaultKey.get(view))?.id ?? '') : reference;
  if (wanted === '') return undefined;
  const byId = await keys.get(view, wanted);
  if (byId) return { id: wanted, key: byId };
  for (const id of await keys.list(view)) {
    const key = await keys.get(view, id);
    if (key?.name === wanted) return { id, key };
  }
  return undefined;
}

/** @throws RequestError for a name that cannot be one, or is taken by another */
export async function checkKeyName(view: ReadableView, name: string, ownId?: string): Promise<void> {
  checkName(name, 'key');
  if (name === '') return;
  for (const id of await keys.list(view))
    if (id !== ownId && [id, (await keys.get(view, id))?.name].includes(name))
      throw badRequest('key name already in use');
}

/** @throws RequestError */
export function checkName(name: string, what: 'key' | 'issuer'): void {
  if (name === 'default') throw badRequest(`reserved keyword 'default' can not be used as ${what} name`);
  if (!/^([\w-]([\w.-]*[\w-])?)?$/.test(name)) throw badRequest(`${what} name contained invalid characters`);
}

/** The ids of all keys here, by their public halves. */
export async function idsByPublicKey(view: ReadableView): Promise<Map<string, string>> {
  const ids = new Map<string, string>();
  for (const id of await keys.list(view)) {
    const key = await keys.get(view, id);
    if (key && !ids.has(key.publicKey)) ids.set(key.publicKey, id);
  }
  return ids;
}

/** Keeps a new key; the first one is the default. @returns its id */
export async function keepKey(
  { mount }: Pki,
  view: Parameters<typeof keys.put>[0],
  key: Key,
  id = mount.random.uuid(),
): Promise<string> {
  keys.put(view, id, key);
  if (!(await defaultKey.get(view))?.id) defaultKey.put(view, { id });
  return id;
}
