import { definePath, field } from '@coffer/sdk';
import { describeIssuer } from '../issuers/issuers.path.ts';
import { findIssuer, isSelfSigned, issuersConfig, lookUpIssuer } from '../issuers/issuers.ts';
import type { Pki } from '../pki.ts';
import { afterManagedCrls } from './crl.ts';
import { afterIssuersStop, dependentIssuers } from './dependent-issuers.ts';
import { listRevokedIssuer, markIssuerRevoked } from './revoke-issuer.ts';
import { issuerResponse } from '../responses.ts';
import { pathsOfIssuer } from '../issuers/stored-paths.ts';

export const revokeIssuerPath = definePath('issuer/:issuer_ref/revoke', {
  fields: { issuer_ref: field.name('Issuer ID, issuer name, or "default".') },
  help: { synopsis: 'Revokes an issuer permanently. It can no longer issue certificates.' },
  storedPaths: ({ issuer_ref: reference }, lookup) => pathsOfIssuer(lookup, reference, '/revoke'),
  effect: 'revocation',
  update: {
    summary: 'Revoke an issuer',
    removes: async (pki: Pki, { issuer_ref: reference }, { view }) => {
      const found = await lookUpIssuer(view, reference);
      return found && dependentIssuers(pki, found.issuer.certificate);
    },
    response: issuerResponse,
    handler: async (pki: Pki, { issuer_ref: reference }, context) => {
      const { view, nowMs, warn } = context;
      const found = await findIssuer(view, reference);
      if (found.issuer.revokedMs > 0) return afterIssuersStop(pki, await describeIssuer(context, found));
      const revoked = markIssuerRevoked(context, found, nowMs);
      const isListed = await listRevokedIssuer(pki, context, revoked);
      if (isSelfSigned(found.certificate))
        warn(
          'The issuer is self-signed, so it does not appear on its own CRL. Remove it from the trust stores of clients.',
        );
      else if (!isListed)
        warn('No other issuer of this mount signed it, so it appears on no CRL here. Also revoke it at its parent CA.');
      if ((await issuersConfig.get(view))?.defaultId === found.id)
        warn('It is the default issuer: write config/issuers to choose another.');
      return afterIssuersStop(pki, afterManagedCrls(pki, view, await describeIssuer(context, revoked)));
    },
  },
});
