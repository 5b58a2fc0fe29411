import type { RequestContext } from '@coffer/sdk';
import { authorityOf } from './authority.ts';
import { rebuildLists } from './crl.ts';
import { allIssuers, issuers, offerAsDefault } from './issuers.ts';
import { keepKey } from './keys.ts';
import type { Key } from './keys.ts';
import type { Pki } from './pki.ts';

/** Keeps a key from elsewhere, and gives it to the issuers whose certificates came first. @returns its id */
export async function importKey(pki: Pki, key: Key, { view, offLoop, nowMs }: RequestContext): Promise<string> {
  const keyId = await keepKey(pki, view, key);
  const byAuthority = new Map<string, string>();
  for (const { id, issuer, certificate } of await allIssuers(view)) {
    if (issuer.keyId !== '') continue;
    if (certificate.publicKey.export({ format: 'der', type: 'spki' }).toString('base64') !== key.publicKey) continue;
    issuers.put(view, id, { ...issuer, keyId });
    await offerAsDefault(view, id);
    byAuthority.set(authorityOf(issuer), id);
  }
  for (const id of byAuthority.values()) await rebuildLists(pki, view, offLoop, nowMs, id);
  return keyId;
}
