import { createHash, timingSafeEqual } from 'node:crypto';
import {
  BasicOCSPResponse,
  CertID,
  OCSPRequest,
  OCSPResponse,
  OCSPResponseStatus,
  Request,
  TBSRequest,
  id_pkix_ocsp_basic,
} from '@peculiar/asn1-ocsp';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AuthorityInfoAccessSyntax,
  id_ad_ocsp,
  id_pe_authorityInfoAccess,
} from '@peculiar/asn1-x509';
import { readCertificate } from './certificate.ts';
import type { Certificate } from './certificate.ts';
import { derElements } from './der.ts';
import { USAGES, whyUnusable } from './find-chains.ts';
import { isSignatureOf } from './signature-algorithms.ts';
import { X509Error } from './x509-error.ts';

/** What the authority of a certificate says of it at the moment (RFC 6960). */
export interface OcspStatus {
  readonly status: 'good' | 'revoked' | 'unknown';
  readonly thisUpdateMs: number;
  /** How long that holds; undefined where newer word may be had at any time. */
  readonly nextUpdateMs?: number;
}

/** Clocks differ by so much, in milliseconds. */
const LEEWAY_MS = 300_000;
const SHA1 = '1.3.14.3.2.26';

/** Addresses where the certificate says that its status can be asked. */
export function ocspServersOf({ extensions }: Certificate): readonly string[] {
  const extension = extensions.get(id_pe_authorityInfoAccess);
  if (!extension) return [];
  return [...AsnConvert.parse(extension.value, AuthorityInfoAccessSyntax)]
    .filter(({ accessMethod }) => accessMethod === id_ad_ocsp)
    .flatMap(({ accessLocation }) => accessLocation.uniformResourceIdentifier ?? []);
}

/** The question to a server, in DER: `application/ocsp-request`. */
export function ocspRequest(certificate: Certificate, issuer: Certificate): Uint8Array {
  const [issuerNameHash, issuerKeyHash] = hashesOf(issuer);
  const reqCert = new CertID({
    hashAlgorithm: new AlgorithmIdentifier({ algorithm: SHA1, parameters: null }),
    issuerNameHash: new OctetString(issuerNameHash),
    issuerKeyHash: new OctetString(issuerKeyHash),
    serialNumber: serialBytes(certificate),
  });
  const tbsRequest = new TBSRequest({ requestList: [new Request({ reqCert })] });
  return new Uint8Array(AsnConvert.serialize(new OCSPRequest({ tbsRequest })));
}

/**
 * Reads the answer to `ocspRequest`. It counts where the issuer has signed it, somebody whom the issuer lets sign
 * answers, or one of `responders`.
 *
 * @throws X509Error for all else, and for what is no longer, or not yet, true
 */
export function readOcspAnswer(
  answer: Uint8Array,
  certificate: Certificate,
  issuer: Certificate,
  { nowMs, responders = [] }: { readonly nowMs: number; readonly responders?: readonly Certificate[] },
): OcspStatus {
  const basic = basicAnswer(answer);
  const signed = new Uint8Array(basic.tbsResponseDataRaw ?? new ArrayBuffer(0));
  const isBy = ({ publicKey }: Certificate): boolean =>
    isSignatureOf(signed, new Uint8Array(basic.signature), basic.signatureAlgorithm, publicKey);
  const delegates = (basic.certs ?? [])
    .map((one) => readCertificate(new Uint8Array(AsnConvert.serialize(one))))
    .filter((one) => isDelegate(one, issuer, nowMs));
  if (![issuer, ...responders, ...delegates].some(isBy))
    throw new X509Error("the OCSP response is not signed by the certificate's CA");
  const [nameHash, keyHash] = hashesOf(issuer);
  const found = basic.tbsResponseData.responses.find(
    ({ certID }) =>
      certID.hashAlgorithm.algorithm === SHA1 &&
      areSame(certID.issuerNameHash.buffer, nameHash) &&
      areSame(certID.issuerKeyHash.buffer, keyHash) &&
      areSame(certID.serialNumber, serialBytes(certificate)),
  );
  if (!found) throw new X509Error('the OCSP response is for another certificate');
  const [thisUpdateMs, nextUpdateMs] = [found.thisUpdate.getTime(), found.nextUpdate?.getTime()];
  if (thisUpdateMs > nowMs + LEEWAY_MS) throw new X509Error('the OCSP response is dated in the future');
  if (nextUpdateMs !== undefined && nextUpdateMs < nowMs - LEEWAY_MS)
    throw new X509Error('the OCSP response has expired');
  const { certStatus } = found;
  const status = certStatus.revoked ? 'revoked' : certStatus.good === undefined ? 'unknown' : 'good';
  return { status, thisUpdateMs, ...(nextUpdateMs === undefined ? {} : { nextUpdateMs }) };
}

/** @throws X509Error */
function basicAnswer(answer: Uint8Array): BasicOCSPResponse {
  try {
    const { responseStatus, responseBytes } = AsnConvert.parse(answer, OCSPResponse);
    if (responseStatus !== OCSPResponseStatus.successful || responseBytes?.responseType !== id_pkix_ocsp_basic)
      throw new X509Error('the OCSP responder returned no status for the certificate');
    return AsnConvert.parse(responseBytes.response.buffer, BasicOCSPResponse);
  } catch (error) {
    throw error instanceof X509Error ? error : new X509Error('the OCSP response is malformed', { cause: error });
  }
}

/** The usage must be named: any certificate that may be used for anything is none. */
const isDelegate = (one: Certificate, issuer: Certificate, nowMs: number): boolean =>
  one.issuerName === issuer.subjectName &&
  one.extendedUsages?.includes(USAGES.ocspSigning) === true &&
  whyUnusable(one, { nowMs, usage: 'ocspSigning' }) === undefined &&
  one.isSignedBy(issuer.publicKey);

/** SHA-1 of an authority's name and key: they tell authorities apart, and prove nothing. */
function hashesOf({ subjectName, publicKey }: Certificate): [Uint8Array, Uint8Array] {
  const info = derElements(publicKey.export({ type: 'spki', format: 'der' }))[0]?.content ?? new Uint8Array();
  const key = derElements(info)[1]?.content.subarray(1) ?? new Uint8Array();
  const sha1 = (bytes: Uint8Array): Uint8Array => new Uint8Array(createHash('sha1').update(bytes).digest());
  return [sha1(Buffer.from(subjectName, 'hex')), sha1(key)];
}

/** As it stands in the certificate. */
function serialBytes({ der }: Certificate): ArrayBuffer {
  const [tbs] = derElements(derElements(der)[0]?.content ?? der);
  const serial = derElements(tbs?.content ?? der).find(({ tag }) => tag !== 0xa0);
  return new Uint8Array(serial?.content ?? []).buffer;
}

function areSame(one: ArrayBuffer, other: ArrayBuffer | Uint8Array): boolean {
  const [left, right] = [new Uint8Array(one), new Uint8Array(other)];
  return left.length === right.length && timingSafeEqual(left, right);
}
