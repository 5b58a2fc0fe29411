import { RequestError, definePath } from '@coffer/sdk';
import { pemOf } from '@coffer/x509';
import { nameField } from './certificates.path.ts';
import { certificates } from './records.ts';
import type { Acme } from './records.ts';
import { timeText } from './status.ts';

export const credsPath = definePath('creds/:name', {
  fields: { name: nameField },
  help: { synopsis: 'Gives the present certificate with its key and its chain.' },
  secretAnswer: true,
  read: {
    summary: 'The certificate and its key, named as the PKI engine names them',
    handler: async (_: Acme, { name }, context) => {
      const found = await certificates.get(context.view, name);
      if (!found) return undefined;
      const { issued } = found;
      if (!issued || issued.revokedMs !== undefined) {
        const what = issued ? 'was revoked' : 'has not come yet';
        throw new RequestError('not-found', `the certificate ${what}: certificates/${name} tells its status`);
      }
      if (issued.notAfterMs <= context.nowMs)
        context.warn(`the certificate has ended: certificates/${name} tells why it was not renewed`);
      const certificate = pemOf('CERTIFICATE', issued.der);
      const chain = issued.chain.map((der) => pemOf('CERTIFICATE', der));
      return {
        data: {
          certificate,
          issuing_ca: chain[0] ?? '',
          ca_chain: chain,
          full_chain: [certificate, ...chain].join('\n'),
          private_key: pemOf('PRIVATE KEY', issued.key),
          private_key_type: issued.keyType,
          domains: issued.domains,
          serial_number: issued.serialNumber,
          expiration: Math.floor(issued.notAfterMs / 1000),
          not_after: timeText(issued.notAfterMs),
        },
      };
    },
  },
});
