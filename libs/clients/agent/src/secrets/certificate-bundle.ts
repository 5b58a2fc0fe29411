import { X509Certificate, createPrivateKey } from 'node:crypto';

const PEM = /-----BEGIN ([A-Z0-9 ]+)-----[^-]+-----END \1-----/g;

/** A certificate with the fields of `pkiCert` that belong to it, in PEM. Those that are not known are empty. */
export interface CertificateBundle {
  readonly certificate: X509Certificate;
  readonly Key: string;
  readonly CA: string;
  readonly CAChain: readonly string[];
}

/** A field that templates can use, and that a file with the certificate may lack. */
export type CertificatePart = Exclude<keyof CertificateBundle, 'certificate'>;

const PARTS: readonly CertificatePart[] = ['Key', 'CA', 'CAChain'];

/** The parts that a template's text names. One that names no field prints the whole value. */
export function partsUsedBy(template: string): readonly CertificatePart[] {
  const names = (field: string): boolean => new RegExp(`\\.${field}\\b`).test(template);
  return ['Cert', ...PARTS].some(names) ? PARTS.filter(names) : PARTS;
}

/** A damaged block counts as absent, so that a new certificate replaces it. */
function parsedBlocks<T>(text: string, label: string, parse: (pem: string) => T): readonly T[] {
  const blocks = [...text.matchAll(PEM)].filter(([, kind]) => kind?.endsWith(label)).map(([block]) => `${block}\n`);
  return [...new Set(blocks)].flatMap((pem) => {
    try {
      return [parse(pem)];
    } catch {
      return [];
    }
  });
}

/** The distinct certificates in a text, in order. */
export const certificatesIn = (text: string): readonly X509Certificate[] =>
  parsedBlocks(text, 'CERTIFICATE', (pem) => new X509Certificate(pem));

/** The private key of a certificate among those in a text; '' if it is not there. */
export function keyIn(text: string, certificate: X509Certificate): string {
  const keys = parsedBlocks(text, 'PRIVATE KEY', (pem) =>
    certificate.checkPrivateKey(createPrivateKey(pem)) ? pem : '',
  );
  return keys.find(Boolean) ?? '';
}
