import { createHash } from 'node:crypto';
import { RequestError, boundsDigest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import type { CertLogins } from './cert-logins.ts';
import { config } from './config.ts';
import { boundsOf } from './entry.ts';
import { describeClient, findEntry } from './find-entry.ts';
import type { Admission } from './find-entry.ts';

/** Tells certificates apart. @param certificate DER in base64 */
export const fingerprint = (certificate = ''): string =>
  createHash('sha256').update(certificate, 'base64').digest('base64');

export const loginPath = definePath('login', {
  fields: { name: field.lowerCaseString('Name of the certificate role. Defaults to the first one that matches.') },
  help: { synopsis: 'Authenticates with the TLS client certificate of the connection.' },
  unauthenticated: true,
  login: true,
  localLogin: true,
  clientCertificates: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (engine: CertLogins, { name: wanted }, context) => {
      const { remoteAddress, clientCertificates = [] } = context.request.connection;
      const admission = await findEntry(engine, wanted, context);
      const { name, entry, client, reject: refusal } = admission;
      const { parameters, displayName } = entry;
      if (!isAllowedFrom(remoteAddress, parameters.boundCidrs)) throw new RequestError('permission-denied');
      const metadata = metadataOf(admission);
      const { enableIdentityAliasMetadata, disableBinding } = await config.get(context.view);
      return {
        login: {
          displayName,
          subject: client.commonName || displayName,
          role: name,
          policies: parameters.policies,
          metadata,
          // Certificates without a common name lead to no entity: all of them would be one.
          ...(client.commonName && {
            alias: { name: client.commonName, ...(enableIdentityAliasMetadata && { metadata }) },
          }),
          parameters,
          renewable: true,
          internal: {
            name,
            fingerprint: fingerprint(clientCertificates[0]),
            bounds: boundsDigest(boundsOf(entry)),
            // Without binding, a renewal presents no certificate.
            ...(disableBinding && { certificates: clientCertificates }),
          },
          refusal,
        },
      };
    },
  },
});

function metadataOf({ name, entry, client }: Admission): Readonly<Record<string, string>> {
  const extensions = client.extensions.filter(({ oid }) => entry.metadataExtensions?.includes(oid));
  return {
    cert_name: name,
    ...describeClient(client),
    // Templates of policies take no dots in names.
    ...Object.fromEntries(extensions.map(({ oid, text }) => [oid.replaceAll('.', '-'), text])),
  };
}
