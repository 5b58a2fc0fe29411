import { derElements } from './der.ts';

/**
 * Issuer and subject of a certificate as they were written, in hex: what `Certificate` has, without reading the rest.
 *
 * @throws X509Error for what is no DER
 */
export function namesIn(der: Uint8Array): { readonly issuerName: string; readonly subjectName: string } {
  const [certificate] = derElements(der);
  const [signed] = derElements(certificate?.content ?? new Uint8Array());
  // The version may be left out. Number, algorithm, issuer, validity and subject follow.
  const members = derElements(signed?.content ?? new Uint8Array()).filter(({ tag }) => tag !== 0xa0);
  const hex = (index: number): string => Buffer.from(members[index]?.whole ?? []).toString('hex');
  return { issuerName: hex(2), subjectName: hex(4) };
}
