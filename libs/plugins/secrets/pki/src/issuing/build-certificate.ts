import { badRequest } from '@coffer/sdk';
import type { MountContext, RequestContext } from '@coffer/sdk';
import { DOCUMENT_BYTES_MAX, extensions, newCertificate } from '@coffer/x509';
import type { AnySigner } from '@coffer/x509';
import { serialText } from '../pki.ts';
import type { Validity } from './validity.ts';

export interface Issuance {
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  /** SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  /** Of the key that signs. */
  readonly issuerKeyId: Uint8Array;
  /** As in `NewCertificate`. */
  readonly ownKeyId?: Uint8Array;
  readonly validity: Validity;
  readonly extensions: readonly Uint8Array[];
}

export interface Issued {
  /** DER as base64. */
  readonly certificate: string;
  readonly serial: string;
}

/** The poison extension of RFC 6962, section 3.1: it is critical, and no verifier accepts it. */
const POISON_OID = '1.3.6.1.4.1.11129.2.4.3';
const DER_NULL = Uint8Array.of(5, 0);
const UNUSABLE = 'the certificate has a critical extension that makes verifiers reject it, now and afterwards';

/** Signs a certificate with a number of chance. @throws RequestError for one that is too long */
export async function issueCertificate(
  { random, system }: Pick<MountContext, 'random' | 'system'>,
  signer: AnySigner,
  parts: Issuance,
  { offLoop, warn }: Pick<RequestContext, 'offLoop' | 'warn'>,
): Promise<Issued> {
  const content = { ...parts, ...parts.validity };
  // A copy has production's CA keys, and production could not revoke what it never stored.
  const warning = system.issuanceWarning?.(UNUSABLE);
  if (warning) {
    content.extensions = [extensions.extension(POISON_OID, true, DER_NULL), ...parts.extensions];
    warn(warning);
  }
  const { der, serialNumber } = await newCertificate(random, signer, content, offLoop);
  if (der.length > DOCUMENT_BYTES_MAX)
    throw badRequest(
      `the certificate would be ${String(der.length)} bytes, above the limit of ${String(DOCUMENT_BYTES_MAX)}: request fewer SANs`,
    );
  return { certificate: der.toString('base64'), serial: serialText(serialNumber) };
}
