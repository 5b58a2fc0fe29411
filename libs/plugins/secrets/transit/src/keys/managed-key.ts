import { assert } from '@coffer/kernel';
import { badRequest, managedKeysOf } from '@coffer/sdk';
import type { ManagedKeySelector, MountContext, StorageView } from '@coffer/sdk';
import { keys } from './key.ts';
import type { Key, KeyVersion } from './key.ts';
import { publicKeyOf } from './key-material.ts';
import { MANAGED_KEY, managedTypeFor } from './key-types.ts';
import { emptyKey } from './new-key.ts';
import type { KeyWish } from './new-key.ts';
import { withVersion } from './new-version.ts';

/** Completes "managed_key_name requires …". */
export const MANAGED_TYPE = `a key of type ${MANAGED_KEY}`;

/** @throws RequestError for a setting that needs the private key, or one that is generated here */
export function checkManagedSettings(key: KeyWish): void {
  const settings = {
    derived: key.isDerived,
    convergent_encryption: key.isConvergent,
    exportable: key.isExportable,
    allow_plaintext_backup: key.allowsPlaintextBackup,
    auto_rotate_period: key.autoRotateSeconds,
    key_size: key.hmacKeyBytes,
    parameter_set: key.parameterSet,
  };
  for (const [name, value] of Object.entries(settings))
    if (value) throw badRequest(`${name} is not supported for keys of type ${MANAGED_KEY}`);
}

/** Whether a version of the key is the managed key that a request selects. */
export function usesManagedKey(key: Key, { managed_key_name: name, managed_key_id: id }: ManagedKeySelector): boolean {
  if (!name && !id) return false;
  return Object.values(key.versions).some(
    ({ managedKey }) => (!name || managedKey?.name === name) && (!id || managedKey?.id === id),
  );
}

/** A new key, or `before` with one more version. @throws RequestError */
export async function withManagedVersion(
  { system, clock }: MountContext,
  view: StorageView,
  sent: ManagedKeySelector & { readonly name: string },
  before?: Key,
): Promise<Key> {
  const bound = await managedKeysOf(system).bind(view, sent, keys.key(sent.name));
  const version: KeyVersion = { createdMs: clock.nowMs(), secret: '', hmacKey: '', ...bound };
  const managedType = managedTypeFor(publicKeyOf(version));
  assert(managedType !== undefined, 'transit supports each algorithm of managed keys');
  if (before && before.managedType !== managedType)
    throw badRequest(`the managed key is ${managedType}, but the other versions are ${String(before.managedType)}`);
  return withVersion(before ?? { ...emptyKey({ type: managedType }), type: MANAGED_KEY, managedType }, version);
}
