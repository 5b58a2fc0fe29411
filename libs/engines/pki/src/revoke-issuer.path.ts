import { definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { certificates, forgetCertificate, markRevoked } from './certificate-store.ts';
import { rebuildLists } from './crl.ts';
import { describeIssuer } from './issuers.path.ts';
import { findSigner } from './issuer-chain.ts';
import { allIssuers, findIssuer, isSelfSigned, issuers, issuersConfig } from './issuers.ts';
import { serialTextOf, toSerialKey } from './pki.ts';
import type { Pki } from './pki.ts';

/** An issuer that was taken back signs lists still, so that clients learn of what it certified. */
const FOR_CERTIFICATES = 'issuing-certificates';

export const revokeIssuerPath = definePath('issuer/:issuer_ref/revoke', {
  fields: { issuer_ref: field.name('The issuer: an id, a name, or "default".') },
  help: { synopsis: 'Takes the certificate of an issuer back for good: it certifies nobody any more.' },
  update: {
    summary: 'Revoke an issuer',
    handler: async (pki: Pki, { issuer_ref: reference }, { view, offLoop, nowMs, warn }): Promise<Response> => {
      const found = await findIssuer(view, reference);
      if (found.issuer.revokedMs > 0) return describeIssuer(view, found);
      const usages = found.issuer.usages.filter((usage) => usage !== FOR_CERTIFICATES);
      const issuer = { ...found.issuer, usages, revokedMs: nowMs };
      issuers.put(view, found.id, issuer);
      const others = (await allIssuers(view)).filter(({ id }) => id !== found.id);
      const above = await findSigner(found.certificate, others);
      const { certificate } = issuer;
      const { notAfterMs } = found.certificate;
      const stored = { certificate, notAfterMs, issuerId: (above ?? found).id, revokedMs: 0 };
      const key = toSerialKey(serialTextOf(found.certificate));
      // Another certificate may have its number. Tidy would remove the record at the end of that one.
      const kept = await certificates.get(view, key);
      if (kept) forgetCertificate(view, key, kept);
      markRevoked(view, key, stored, nowMs);
      if (above) await rebuildLists(pki, view, offLoop, nowMs, above.id);
      if (isSelfSigned(found.certificate))
        warn('The issuer signed itself: its own list does not name it. Who trusts it has to remove it.');
      else if (!above)
        warn('No other issuer of this mount signed it, so no list here names it. Revoke it where it was signed, too.');
      if ((await issuersConfig.get(view))?.defaultId === found.id)
        warn('It is the default issuer: write config/issuers to choose another.');
      return describeIssuer(view, { ...found, issuer });
    },
  },
});
