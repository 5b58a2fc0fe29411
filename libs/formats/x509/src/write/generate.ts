/** Joins the parts of a certificate or CSR, and signs them. */
import { der } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { DOCUMENT_BYTES_MAX } from '../bounds.ts';
import { checkedName, checkedPublicKey, normalizedExtension } from './copied-parts.ts';
import { algorithmOf, signed, signedSync } from './signed.ts';
import type { AnySigner, Signer } from './signed.ts';

const { explicit, integer, objectId, sequence, set, time } = der;

/** Real certificates have about ten. */
const EXTENSIONS_MAX = 500;
const CERTIFICATE_VERSION_3 = explicit(0, integer(2));
const REQUEST_VERSION_1 = integer(0);
/** The attribute of a CSR that holds extensions (RFC 2985, section 5.4.2). */
const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';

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

/** @returns a certificate as DER. @throws RequestError */
export async function writeCertificate(parts: CertificateParts, signer: AnySigner, offLoop: OffLoop): Promise<Buffer> {
  return signed(signer, tbsCertificate(parts, signer), offLoop);
}

/** `writeCertificate` for callers that cannot wait, such as template functions. It signs on the calling thread. */
export function writeCertificateSync(parts: CertificateParts, signer: Signer): Buffer {
  return signedSync(signer, tbsCertificate(parts, signer));
}

/** @returns a CSR as DER (RFC 2986, section 4). @throws RequestError */
export async function writeRequest(parts: RequestParts, signer: AnySigner, offLoop: OffLoop): Promise<Buffer> {
  checkSize('CSR', parts);
  const extensions = parts.extensions.map(normalizedExtension);
  const attributes =
    extensions.length === 0 ? [] : [sequence(objectId(EXTENSION_REQUEST), set(sequence(...extensions)))];
  const subject = checkedName('subject', parts.subject);
  return signed(signer, sequence(REQUEST_VERSION_1, subject, parts.publicKey, explicit(0, ...attributes)), offLoop);
}

/** Returns the signed part of a certificate (RFC 5280, section 4.1). */
function tbsCertificate(parts: CertificateParts, signer: AnySigner): Buffer {
  checkSize('certificate', parts);
  const extensions = parts.extensions.map(normalizedExtension);
  return sequence(
    CERTIFICATE_VERSION_3,
    integer(parts.serialNumber),
    algorithmOf(signer),
    checkedName('issuer', parts.issuer),
    sequence(time(parts.notBeforeMs), time(parts.notAfterMs)),
    checkedName('subject', parts.subject),
    checkedPublicKey(parts.publicKey),
    ...(extensions.length === 0 ? [] : [explicit(3, sequence(...extensions))]),
  );
}

/** @throws RequestError for a document that could not be read again */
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
