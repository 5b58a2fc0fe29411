import type { KeyObject } from 'node:crypto';
import type { WholeSigner } from '@coffer/x509';

/** How a key encrypts with associated data, by OpenSSL's name. */
export interface Aead {
  readonly cipher: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305' | 'xchacha20-poly1305';
  readonly keyBytes: 16 | 32;
}

export interface KeyType {
  readonly name: string;
  /** Which one, of those that share a name (FIPS 203, 204, 205). */
  readonly parameterSet?: string;
  readonly aead?: Aead;
  readonly rsaBits?: 2048 | 3072 | 4096;
  /** By the names of OpenSSL and of what clients see. */
  readonly curve?: { readonly name: string; readonly shownAs: string; readonly bytes: number };
  readonly isEd25519?: true;
  /** By OpenSSL's name: a pair that signs whole texts alone, and lasts beyond quantum computers. */
  readonly wholeSigner?: WholeSigner;
  /** By OpenSSL's name: a pair that agrees on a key for each text. */
  readonly kem?: string;
  readonly isHmac?: true;
  /** The private key is in an HSM or KMS, and only signs. */
  readonly isManaged?: true;
  /** The number that Vault's backups have for it. From 1000 on: those that Vault cannot read. */
  readonly vaultNumber: number;
}

const SLH_DSA_SETS: readonly WholeSigner[] = ['sha2', 'shake'].flatMap((hash) =>
  ['128s', '128f', '192s', '192f', '256s', '256f'].map((size) => `slh-dsa-${hash}-${size}` as WholeSigner),
);

const TYPES: readonly KeyType[] = [
  { name: 'aes128-gcm96', vaultNumber: 8, aead: { cipher: 'aes-128-gcm', keyBytes: 16 } },
  { name: 'aes256-gcm96', vaultNumber: 0, aead: { cipher: 'aes-256-gcm', keyBytes: 32 } },
  { name: 'chacha20-poly1305', vaultNumber: 5, aead: { cipher: 'chacha20-poly1305', keyBytes: 32 } },
  // OpenBao's number. Vault's HMAC keys have it, too: they alone have a size.
  { name: 'xchacha20-poly1305', vaultNumber: 11, aead: { cipher: 'xchacha20-poly1305', keyBytes: 32 } },
  { name: 'ed25519', vaultNumber: 2, isEd25519: true },
  { name: 'ecdsa-p256', vaultNumber: 1, curve: { name: 'prime256v1', shownAs: 'P-256', bytes: 32 } },
  { name: 'ecdsa-p384', vaultNumber: 6, curve: { name: 'secp384r1', shownAs: 'P-384', bytes: 48 } },
  { name: 'ecdsa-p521', vaultNumber: 7, curve: { name: 'secp521r1', shownAs: 'P-521', bytes: 66 } },
  { name: 'rsa-2048', vaultNumber: 3, rsaBits: 2048 },
  { name: 'rsa-3072', vaultNumber: 9, rsaBits: 3072 },
  { name: 'rsa-4096', vaultNumber: 4, rsaBits: 4096 },
  { name: 'hmac', vaultNumber: 11, isHmac: true },
  ...['44', '65', '87'].map((set) => ({
    name: 'ml-dsa',
    parameterSet: set,
    vaultNumber: 1000,
    wholeSigner: `ml-dsa-${set}` as WholeSigner,
  })),
  ...SLH_DSA_SETS.map((set) => ({ name: 'slh-dsa', parameterSet: set, vaultNumber: 1001, wholeSigner: set })),
  ...['512', '768', '1024'].map((set) => ({
    name: 'ml-kem',
    parameterSet: set,
    vaultNumber: 1002,
    kem: `ml-kem-${set}`,
  })),
];

export const KEY_TYPE_NAMES: readonly string[] = [...new Set(TYPES.map(({ name }) => name))];

/** The `type` of keys whose versions are managed keys. */
export const MANAGED_KEY = 'managed_key';

/** The name of the type that has the algorithm of an RSA or ECDSA key. */
export const managedTypeFor = ({ asymmetricKeyDetails: details }: KeyObject): string | undefined =>
  TYPES.find(({ rsaBits, curve }) => (rsaBits ?? curve?.name) === (details?.modulusLength ?? details?.namedCurve ?? ''))
    ?.name;

/** @param parameterSet counts for types that have several */
export const keyTypeNamed = (name: string, parameterSet = ''): KeyType | undefined =>
  TYPES.find((type) => type.name === name && (type.parameterSet ?? parameterSet) === parameterSet);

/** The same. */
export const keyTypeNumbered = (number: number, parameterSet = ''): KeyType | undefined =>
  TYPES.find((type) => type.vaultNumber === number && (type.parameterSet ?? parameterSet) === parameterSet);

/** Those of a type; empty where it has none to choose from. */
export const parameterSetsOf = (name: string): readonly string[] =>
  TYPES.flatMap((type) => (type.name === name ? (type.parameterSet ?? []) : []));

export const encrypts = ({ aead, rsaBits, kem, isManaged }: KeyType): boolean =>
  !isManaged && Boolean(aead ?? rsaBits ?? kem);
export const signs = ({ curve, isEd25519, rsaBits, wholeSigner }: KeyType): boolean =>
  Boolean(curve ?? isEd25519 ?? rsaBits ?? wholeSigner);
/** Whether requests can have keys of their own, made from this one and a context. */
export const derives = ({ aead, isEd25519 }: KeyType): boolean => Boolean(aead ?? isEd25519);
