import { badRequest } from '@coffer/sdk';
import type { MountContext, OffLoop } from '@coffer/sdk';
import { DOCUMENT_BYTES_MAX, newCertificate } from '@coffer/x509';
import type { Signer } from '@coffer/x509';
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

/** Signs a certificate with a number of chance. @throws RequestError for one that is too long */
export async function issueCertificate(
  { random }: Pick<MountContext, 'random'>,
  signer: Signer,
  parts: Issuance,
  offLoop: OffLoop,
): Promise<Issued> {
  const { der, serialNumber } = await newCertificate(random, signer, { ...parts, ...parts.validity }, offLoop);
  if (der.length > DOCUMENT_BYTES_MAX)
    throw badRequest(
      `the certificate would be ${String(der.length)} bytes, above the limit of ${String(DOCUMENT_BYTES_MAX)}: request fewer SANs`,
    );
  return { certificate: der.toString('base64'), serial: serialText(serialNumber) };
}
