import { assert } from '@coffer/kernel';
import { badRequest, collection } from '@coffer/sdk';
import type { ManagedKeyRef, ReadableView } from '@coffer/sdk';
import { keyTypeNamed } from './key-types.ts';
import type { KeyType } from './key-types.ts';

/** One version of a key. All bytes are base64. */
export interface KeyVersion {
  readonly createdMs: number;
  /**
   * Secret. Of a pair the private half, as PKCS #8; empty where only the public half is here. Of others the key itself.
   */
  readonly secret: string;
  /** Secret. */
  readonly hmacKey: string;
  /** Of a pair, as SubjectPublicKeyInfo; empty for others. */
  readonly publicKey: string;
  /** In place of `secret`. */
  readonly managedKey?: ManagedKeyRef;
  /** The certificate of this version first, each as DER. */
  readonly certificates?: readonly string[];
}

/** When a key was written out, or came back, and which version was the latest then. */
export interface Moment {
  readonly timeMs: number;
  readonly version: number;
}

export interface Key {
  readonly type: string;
  /** Of types that have several. */
  readonly parameterSet?: string;
  /** Of the type `managed_key`: the type that has the algorithm of its versions. */
  readonly managedType?: string;
  /** By their numbers. */
  readonly versions: Readonly<Record<string, KeyVersion>>;
  readonly latestVersion: number;
  readonly minDecryptionVersion: number;
  /** 0: the latest is used, any may be asked for. */
  readonly minEncryptionVersion: number;
  /** Older ones are gone for good. 0: all are there. */
  readonly minAvailableVersion: number;
  /** Each request has a key of its own, made from this one and its context. */
  readonly isDerived: boolean;
  /** The same text gives the same ciphertext. */
  readonly isConvergent: boolean;
  readonly isExportable: boolean;
  readonly allowsPlaintextBackup: boolean;
  readonly allowsDeletion: boolean;
  readonly isSoftDeleted: boolean;
  /** 0: never. */
  readonly autoRotateSeconds: number;
  /** Made elsewhere. */
  readonly isImported: boolean;
  readonly allowsImportedRotation: boolean;
  /** Of keys for HMACs, in bytes; 0 for others. */
  readonly hmacKeyBytes: number;
  readonly backup?: Moment;
  readonly restore?: Moment;
}

export const keys = collection<Key>('key/');

export function typeOf(key: Pick<Key, 'type' | 'parameterSet' | 'managedType'>): KeyType {
  const type = keyTypeNamed(key.managedType ?? key.type, key.parameterSet);
  assert(type !== undefined, 'a stored key has a known type');
  return key.managedType ? { ...type, isManaged: true } : type;
}

/** @throws RequestError for a key that was deleted softly */
export function checkInUse({ isSoftDeleted }: Key): void {
  if (isSoftDeleted) throw badRequest('refusing to use soft-deleted key');
}

/** @param missing what to say where there is none. @throws RequestError; also for one that was deleted softly */
export async function usableKey(view: ReadableView, name: string, missing: string): Promise<Key> {
  const key = await keys.get(view, name);
  if (!key) throw badRequest(missing);
  checkInUse(key);
  return key;
}

/** @throws RequestError */
export function versionOf(key: Key, version: number): KeyVersion {
  const found = key.versions[String(version)];
  if (!found) throw badRequest('no such key version');
  return found;
}

/**
 * The version that a request for encryption or signing gets.
 *
 * @param wanted 0 for the latest
 * @throws RequestError
 */
export function versionFor(key: Key, wanted: number, purpose: 'encryption' | 'signing'): number {
  const { latestVersion, minEncryptionVersion } = key;
  if (wanted < 0) throw badRequest(`requested version for ${purpose} is negative`);
  if (wanted > latestVersion)
    throw badRequest(`requested version for ${purpose} is higher than the latest key version`);
  if (wanted !== 0 && wanted < minEncryptionVersion)
    throw badRequest(`requested version for ${purpose} is less than the minimum encryption key version`);
  // What could not be decrypted or verified afterwards is not made.
  if (wanted !== 0 && wanted < key.minDecryptionVersion) throw badRequest('no such key version');
  return wanted === 0 ? latestVersion : wanted;
}
