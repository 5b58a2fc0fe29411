import type { Random } from '@coffer/kernel';
import type { OffLoop } from '@coffer/sdk';
import { authorityKeyId, keyIdOf, subjectKeyId } from './extensions.ts';
import { writeCertificate } from './generate.ts';
import type { CertificateParts } from './generate.ts';
import type { AnySigner } from './signed.ts';

export interface NewCertificate extends Omit<CertificateParts, 'serialNumber'> {
  /** Of the key that signs. */
  readonly issuerKeyId: Uint8Array;
  /** By which others name the key; made of the key if left out. */
  readonly ownKeyId?: Uint8Array;
}

/** Longer than anybody can guess (RFC 5280, section 4.1.2.2). */
const SERIAL_BYTES = 20;

/** Signs a certificate with a number of chance, which names both keys. */
export async function newCertificate(
  random: Random,
  signer: AnySigner,
  parts: NewCertificate,
  offLoop: OffLoop,
): Promise<{ readonly der: Buffer; readonly serialNumber: Buffer }> {
  const serialNumber = Buffer.from(random.bytes(SERIAL_BYTES));
  // Without a sign, so that it stays positive.
  serialNumber[0] = ((serialNumber[0] ?? 0) & 0x7f) | 0x01;
  const keyIds = [subjectKeyId(parts.ownKeyId ?? keyIdOf(parts.publicKey)), authorityKeyId(parts.issuerKeyId)];
  const extensions = [...parts.extensions, ...keyIds];
  return { der: await writeCertificate({ ...parts, serialNumber, extensions }, signer, offLoop), serialNumber };
}
