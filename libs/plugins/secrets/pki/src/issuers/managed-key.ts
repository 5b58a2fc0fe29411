import { createPublicKey } from 'node:crypto';
import { badRequest, managedKeysOf } from '@coffer/sdk';
import type { ManagedKeySelector, RequestContext } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { importKey } from './import-key.ts';
import { checkKeyName, findKey, idsByPublicKey, keys, kindOf } from './keys.ts';

/** Completes "managed_key_name requires …". */
export const KMS_PATH = 'a path that ends with /kms';

/** Adds a managed key to the mount, unless it is there. @throws RequestError */
export async function addManagedKey(
  pki: Pki,
  sent: ManagedKeySelector & { readonly key_name: string },
  context: RequestContext,
): ReturnType<typeof findKey> {
  const { view, warn } = context;
  const id = pki.mount.random.uuid();
  const bound = await managedKeysOf(pki.mount.system).bind(view, sent, keys.key(id));
  const knownId = (await idsByPublicKey(view)).get(bound.publicKey);
  await checkKeyName(view, sent.key_name, knownId);
  if (knownId !== undefined) {
    const known = await findKey(view, knownId);
    // Issuers find their key by the public key, so they would get the other one.
    if (known.key.managedKey?.id !== bound.managedKey.id)
      throw badRequest(`key ${knownId} of this mount has the same public key as the managed key: delete it first`);
    if (sent.key_name && sent.key_name !== known.key.name) warn('The key already exists and keeps its name.');
    return known;
  }
  const kind = kindOf(createPublicKey({ key: Buffer.from(bound.publicKey, 'base64'), format: 'der', type: 'spki' }));
  const key = { name: sent.key_name, ...kind, secret: '', ...bound };
  return { id: await importKey(pki, key, context, id), key };
}
