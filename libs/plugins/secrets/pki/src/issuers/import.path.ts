import { badRequest, definePath, field } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { certificates, keepCertificate, markRevoked } from '../inventory/certificate-store.ts';
import { findSigner, signerIn } from './issuer-chain.ts';
import { findIssuer, lookUpIssuer } from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';
import { serialKey, serialTextOf } from '../pki.ts';
import type { Pki } from '../pki.ts';

/**
 * Takes over a certificate that the same authority gave out on another server, so that it can be looked up and revoked
 * here, and stays revoked where it was. `coffer operator import` writes here.
 */
export const importPath = definePath('certs/import', {
  fields: {
    certificate: field.string('The certificate: DER in base64.', { default: '' }),
    issuer_ref: field.string('The issuer that gave it out, where several have its key, or none is here.', {
      default: 'default',
    }),
    revocation_time: field.time('When it was revoked; 0 for one that is good.', { default: 0 }),
  },
  help: { synopsis: 'Takes over a certificate of another server.', description: 'One that is there is never changed.' },
  sudo: true,
  update: {
    summary: 'Take over a certificate',
    handler: async (_: Pki, sent, { view }): Promise<undefined> => {
      const certificate = readSent(sent.certificate);
      const key = serialKey(serialTextOf(certificate)) ?? '';
      if (await certificates.has(view, key)) throw badRequest('the certificate is there already');
      const { id } = await issuerOf(view, certificate, sent.issuer_ref);
      const stored = {
        certificate: sent.certificate,
        issuerId: id,
        notAfterMs: certificate.notAfterMs,
        revokedMs: 0,
      };
      if (sent.revocation_time > 0) markRevoked(view, key, stored, sent.revocation_time);
      else keepCertificate(view, key, stored);
    },
  },
});

/** The issuer that a request names, unless another one signed the certificate. @throws RequestError */
async function issuerOf(view: ReadableView, certificate: Certificate, reference: string): Promise<FoundIssuer> {
  const named = await lookUpIssuer(view, reference);
  const signer = named && (await findSigner(certificate, [named]));
  return signer ?? (await signerIn(view, certificate)) ?? findIssuer(view, reference);
}

/** @throws RequestError */
function readSent(text: string): Certificate {
  try {
    return readCertificate(Buffer.from(text, 'base64'));
  } catch (cause) {
    throw Object.assign(badRequest('certificate: expected DER in base64'), { cause });
  }
}
