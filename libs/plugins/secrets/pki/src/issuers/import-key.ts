import type { RequestContext } from '@coffer/sdk';
import { rebuildListsOf } from '../revocation/crl.ts';
import { allIssuers, issuers, offerAsDefault } from './issuers.ts';
import { keepKey } from './keys.ts';
import type { Key } from './keys.ts';
import type { Pki } from '../pki.ts';

/** Keeps a key from elsewhere, and gives it to the issuers whose certificates came first. @returns its id */
export async function importKey(pki: Pki, key: Key, context: RequestContext, wantedId?: string): Promise<string> {
  const { view } = context;
  const keyId = await keepKey(pki, view, key, wantedId);
  const given = [];
  for (const { id, issuer, certificate } of await allIssuers(view)) {
    if (issuer.keyId !== '') continue;
    if (certificate.publicKey.export({ format: 'der', type: 'spki' }).toString('base64') !== key.publicKey) continue;
    issuers.put(view, id, { ...issuer, keyId });
    await offerAsDefault(view, id);
    given.push({ id, issuer });
  }
  await rebuildListsOf(pki, context, given);
  return keyId;
}
