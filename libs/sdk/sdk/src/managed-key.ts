import type { MaybePromise } from '@coffer/kernel';
import { badRequest } from './errors.ts';
import { field } from './fields/field.ts';
import type { StorageView } from './storage-view.ts';

/** The hash functions that every provider signs with, by OpenSSL's names. */
export type SigningHash = 'sha256' | 'sha384' | 'sha512';

export interface SignatureScheme {
  readonly hash: SigningHash;
  /** Ignored for ECDSA. A PSS salt has the length of the hash. */
  readonly padding: 'pkcs1v15' | 'pss';
}

export interface ProviderPublicKey {
  /** SubjectPublicKeyInfo in base64. */
  readonly publicKey: string;
  /** Where the provider rotates keys under one name: the version to go on using. */
  readonly version?: string | undefined;
}

/** What an engine stores in place of a private key. */
export interface ManagedKeyRef {
  readonly id: string;
  readonly name: string;
  /** Here too, because an engine signs before the transaction that pins the key has committed. */
  readonly pinned: ProviderPublicKey;
  /** What the key is restricted to. */
  readonly scheme: Partial<SignatureScheme>;
}

export interface BoundManagedKey {
  readonly managedKey: ManagedKeyRef;
  /** SubjectPublicKeyInfo in base64: RSA with 2048, 3072 or 4096 bits, or P-256, P-384 or P-521. */
  readonly publicKey: string;
}

/** The values of `managedKeyFields`. */
export interface ManagedKeySelector {
  readonly managed_key_name?: string | undefined;
  readonly managed_key_id?: string | undefined;
}

export interface ManagedSignOptions extends Pick<SignatureScheme, 'padding'> {
  /** OpenSSL's name. Anything but a `SigningHash` is rejected. */
  readonly hash: string;
  /** Of ECDSA signatures. Default: `der`. */
  readonly encoding?: 'der' | 'ieee-p1363';
  /** The input is a digest. `node:crypto` cannot verify a signature of one, so the caller does. */
  readonly verifyPrehashed?: ((signature: Uint8Array) => MaybePromise<boolean>) | undefined;
}

/**
 * The keys of `sys/managed-keys`, as one mount sees them. Namespace, mount and usage are checked at each call. All
 * methods throw RequestError: 400 for what is not allowed or misconfigured, 503 while the provider fails.
 */
export interface ManagedKeys {
  /**
   * Looks a key up, generates it if that is allowed, and pins its public key.
   *
   * @param storageKey where the engine stores the reference: the managed key cannot be deleted while it is there
   */
  bind(view: StorageView, selector: ManagedKeySelector, storageKey: string): Promise<BoundManagedKey>;
  /** On any node. The signature has been verified with the pinned public key. */
  sign(key: ManagedKeyRef, input: Uint8Array, options: ManagedSignOptions): Promise<Uint8Array>;
  /** Call it before verifying a signature for a client. */
  authorizeVerify(key: ManagedKeyRef): Promise<void>;
  exists(selector: ManagedKeySelector): Promise<boolean>;
}

/** The fields by which a request selects a managed key. */
export const managedKeyFields = {
  managed_key_name: field.string('Name of a managed key.', { secret: false }),
  managed_key_id: field.string('UUID of a managed key, instead of its name.', { secret: false }),
};

interface System {
  readonly managedKeys?: ManagedKeys;
}

/** @throws RequestError in an external plugin */
export function managedKeysOf({ managedKeys }: System): ManagedKeys {
  if (!managedKeys) throw badRequest('managed keys are not available to this mount');
  return managedKeys;
}

/**
 * For a request that would use a software key although it may name a managed one. A name that selects nothing
 * only draws a warning.
 *
 * @param needed completes "requires …"
 * @throws RequestError if the managed key exists
 */
export async function rejectManagedKey(
  system: System,
  sent: ManagedKeySelector,
  needed: string,
  warn: (text: string) => void,
): Promise<void> {
  for (const name of ['managed_key_name', 'managed_key_id'] as const) {
    if (!sent[name]) continue;
    if (await system.managedKeys?.exists({ [name]: sent[name] })) throw badRequest(`${name} requires ${needed}`);
    warn(`${name} has no effect: it requires ${needed}`);
  }
}
