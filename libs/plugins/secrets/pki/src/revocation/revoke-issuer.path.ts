import { definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { describeIssuer } from '../issuers/issuers.path.ts';
import { findIssuer, isSelfSigned, issuersConfig } from '../issuers/issuers.ts';
import type { Pki } from '../pki.ts';
import { listRevokedIssuer, markIssuerRevoked } from './revoke-issuer.ts';

export const revokeIssuerPath = definePath('issuer/:issuer_ref/revoke', {
  fields: { issuer_ref: field.name('The issuer: an id, a name, or "default".') },
  help: { synopsis: 'Takes the certificate of an issuer back for good: it certifies nobody any more.' },
  update: {
    summary: 'Revoke an issuer',
    handler: async (pki: Pki, { issuer_ref: reference }, context): Promise<Response> => {
      const { view, nowMs, warn } = context;
      const found = await findIssuer(view, reference);
      if (found.issuer.revokedMs > 0) return describeIssuer(view, found);
      const revoked = markIssuerRevoked(context, found, nowMs);
      const isListed = await listRevokedIssuer(pki, context, revoked);
      if (isSelfSigned(found.certificate))
        warn('The issuer signed itself: its own list does not name it. Who trusts it has to remove it.');
      else if (!isListed)
        warn('No other issuer of this mount signed it, so no list here names it. Revoke it where it was signed, too.');
      if ((await issuersConfig.get(view))?.defaultId === found.id)
        warn('It is the default issuer: write config/issuers to choose another.');
      return describeIssuer(view, revoked);
    },
  },
});
