/** Certificates and CSRs, built by the generators of `@peculiar/x509` and signed by `node:crypto`. */
import { AsnConvert } from '@peculiar/asn1-schema';
import * as asn from '@peculiar/asn1-x509';
import { der as derWriter } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { DOCUMENT_BYTES_MAX } from '../bounds.ts';
import { derElements } from '../der.ts';
import * as x509 from '../library.ts';
import { algorithmIdentifierOf, signatureOf, signatureOfSync } from './signed.ts';
import type { AnySigner, Signer } from './signed.ts';

const { integer, objectId } = derWriter;

/** The library takes a fraction of a millisecond for each. Real certificates have about ten. */
const EXTENSIONS_MAX = 500;

/** The content of a CSR. All values are DER. */
export interface RequestParts {
  readonly subject: Uint8Array;
  /** SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly extensions: readonly Uint8Array[];
}

export interface CertificateParts extends RequestParts {
  readonly serialNumber: Uint8Array;
  readonly issuer: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** @returns a certificate as DER (RFC 5280, section 4.1). @throws RequestError */
export async function writeCertificate(parts: CertificateParts, signer: AnySigner, offLoop: OffLoop): Promise<Buffer> {
  checkSize('certificate', parts);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: Buffer.from(parts.serialNumber).toString('hex'),
      issuer: nameOf('issuer', parts.issuer),
      subject: nameOf('subject', parts.subject),
      notBefore: timeOf(parts.notBeforeMs),
      notAfter: timeOf(parts.notAfterMs),
      publicKey: copyOf(parts.publicKey),
      extensions: parts.extensions.map(extensionOf),
      signingKey: KEY_HANDLE,
      signingAlgorithm: signingAlgorithmOf(signer),
    },
    providerOf(signer, parts.publicKey, offLoop),
  );
  return Buffer.from(certificate.rawData);
}

/** @returns a CSR as DER (RFC 2986, section 4). @throws RequestError */
export async function writeRequest(parts: RequestParts, signer: AnySigner, offLoop: OffLoop): Promise<Buffer> {
  checkSize('CSR', parts);
  const extensions = parts.extensions.map(extensionOf);
  const request = await x509.Pkcs10CertificateRequestGenerator.create(
    {
      name: nameOf('subject', parts.subject),
      extensions,
      keys: { privateKey: KEY_HANDLE, publicKey: KEY_HANDLE },
      signingAlgorithm: signingAlgorithmOf(signer),
    },
    providerOf(signer, parts.publicKey, offLoop),
  );
  const der = Buffer.from(request.rawData);
  // Inside an attribute the generator encodes OIDs by itself, and cannot encode an arc of eight bytes.
  const lost = extensions.find(({ type }) => !der.includes(objectId(type)));
  if (lost) throw badRequest(`the extension ${lost.type} cannot be written into a CSR`);
  return der;
}

/** `writeCertificate` for template functions, which cannot await a generator. It signs on the calling thread. */
export function writeCertificateSync(parts: CertificateParts, signer: Signer): Buffer {
  const signatureAlgorithm = algorithmIdentifierOf(signer);
  const tbsCertificate = new asn.TBSCertificate({
    version: asn.Version.v3,
    serialNumber: copyOf(derElements(integer(parts.serialNumber))[0]?.content ?? parts.serialNumber),
    signature: signatureAlgorithm,
    issuer: AsnConvert.parse(parts.issuer, asn.Name),
    validity: new asn.Validity({ notBefore: timeOf(parts.notBeforeMs), notAfter: timeOf(parts.notAfterMs) }),
    subject: AsnConvert.parse(parts.subject, asn.Name),
    subjectPublicKeyInfo: AsnConvert.parse(parts.publicKey, asn.SubjectPublicKeyInfo),
    extensions: new asn.Extensions(parts.extensions.map((one) => AsnConvert.parse(one, asn.Extension))),
  });
  const signatureValue = copyOf(signatureOfSync(signer, new Uint8Array(AsnConvert.serialize(tbsCertificate))));
  return Buffer.from(AsnConvert.serialize(new asn.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue })));
}

type Provider = NonNullable<Parameters<typeof x509.X509CertificateGenerator.create>[1]>;

/** The generators only pass a key on to the provider, which already has it. */
const KEY_HANDLE = { algorithm: {} } as Parameters<Provider['subtle']['sign']>[1];

/**
 * The two WebCrypto operations that the generators call. `@peculiar/webcrypto` has neither ML-DSA nor SLH-DSA, and it
 * would sign with slow keys on the event loop.
 */
function providerOf(signer: AnySigner, publicKey: Uint8Array, offLoop: OffLoop): Provider {
  const subtle = {
    exportKey: async (): Promise<ArrayBuffer> => copyOf(publicKey),
    sign: async (_algorithm: unknown, _key: unknown, content: ArrayBuffer): Promise<ArrayBuffer> =>
      copyOf(await signatureOf(signer, new Uint8Array(content), offLoop)),
  };
  return { subtle } as unknown as Provider;
}

/** Named by its OID, so that the generators embed the signature as OpenSSL encodes it. */
function signingAlgorithmOf(signer: AnySigner): { name: string } {
  const { algorithm, parameters } = algorithmIdentifierOf(signer);
  return { name: algorithm, ...(parameters === undefined ? {} : { parameters }) };
}

const copyOf = (bytes: Uint8Array): ArrayBuffer => new Uint8Array(bytes).buffer;

/** Rejects oversized input before the library spends time on it. @throws RequestError */
function checkSize(what: string, { subject, extensions }: RequestParts): void {
  if (extensions.length > EXTENSIONS_MAX)
    throw badRequest(
      `the ${what} would have ${String(extensions.length)} extensions: expected ${String(EXTENSIONS_MAX)} at most`,
    );
  const bytes = extensions.reduce((sum, { length }) => sum + length, subject.length);
  if (bytes > DOCUMENT_BYTES_MAX)
    throw badRequest(
      `the ${what} would have at least ${String(bytes)} bytes, and the limit is ` +
        `${String(DOCUMENT_BYTES_MAX)}: use fewer names`,
    );
}

/** The generators encode names again, and clients compare them byte for byte. @throws RequestError */
function nameOf(field: string, der: Uint8Array): x509.Name {
  const name = decoded(field, () => new x509.Name(copyOf(der)));
  const encoded = decoded(field, () => Buffer.from(name.toArrayBuffer()));
  if (!encoded.equals(der)) throw badRequest(`the ${field} name cannot be copied unchanged: expected valid DER`);
  return name;
}

const extensionOf = (der: Uint8Array): x509.Extension => decoded('extension', () => new x509.Extension(copyOf(der)));

/** Names and extensions may come from a CSR. @throws RequestError */
function decoded<T>(what: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw badRequest(`malformed ${what}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** The library would write years before 1950 as UTCTime, which starts then (RFC 5280, section 4.1.2.5). */
function timeOf(ms: number): Date {
  const date = new Date(Math.floor(ms / 1000) * 1000);
  return date.getUTCFullYear() < 1950 ? ({ generalTime: date } as unknown as Date) : date;
}
