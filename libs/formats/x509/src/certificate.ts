import { X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { AsnConvert } from '@peculiar/asn1-schema';
import {
  AuthorityKeyIdentifier,
  BasicConstraints,
  ExtendedKeyUsage,
  KeyUsage,
  SubjectKeyIdentifier,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
} from '@peculiar/asn1-x509';
import type { Certificate as AsnCertificate } from '@peculiar/asn1-x509';
import { bringsOwnCurve, onceForEach } from '@coffer/kernel';
import { checkLength, decimalSerial } from './bounds.ts';
import * as x509 from './library.ts';
import { namesIn } from './names-in.ts';
import { readNameConstraints } from './name-constraints.ts';
import type { NameConstraints } from './name-constraints.ts';
import { isSignatureOf } from './signature-algorithms.ts';
import { subjectOf } from './subject.ts';
import type { Subject } from './subject.ts';
import { X509Error } from './x509-error.ts';

export interface Extension {
  readonly critical: boolean;
  /** DER. */
  readonly value: Uint8Array;
}

/** What a certificate says (RFC 5280, section 4). Nothing of it is judged here. */
export interface Certificate {
  readonly der: Uint8Array;
  /** Decimal. */
  readonly serialNumber: string;
  /** Names as they were written, in hex: to compare. */
  readonly issuerName: string;
  readonly subjectName: string;
  readonly subject: Subject;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly isCa: boolean;
  /** How many further authorities may stand between this one and the last certificate. */
  readonly pathLength?: number;
  /** Undefined: it may sign certificates, and all else. */
  readonly mayCertify?: boolean;
  readonly maySignLists?: boolean;
  /** OIDs; undefined where it may be used for anything. */
  readonly extendedUsages?: readonly string[];
  readonly subjectKeyId?: Uint8Array;
  readonly authorityKeyId?: Uint8Array;
  /** By OID. */
  readonly nameConstraints?: NameConstraints;
  readonly extensions: ReadonlyMap<string, Extension>;
  readonly publicKey: KeyObject;
  /** Whether the key has signed it, by an algorithm that nobody forges. */
  isSignedBy(key: KeyObject): boolean;
}

const SEQUENCE = 0x30;

const bytes = (buffer: ArrayBuffer): Uint8Array => new Uint8Array(buffer);

/**
 * Exposes the parsed fields. The library's `extensions` would decode every extension that it knows, and so reject a
 * certificate for one that nothing here reads.
 */
class ParsedCertificate extends x509.X509Certificate {
  get fields(): AsnCertificate {
    return this.asn;
  }
}

/** @throws X509Error */
export function readCertificate(der: Uint8Array): Certificate {
  try {
    return parsed(der);
  } catch (error) {
    // The parsers quote what they read.
    throw error instanceof X509Error ? error : new X509Error('malformed certificate', { cause: error });
  }
}

function parsed(der: Uint8Array): Certificate {
  checkLength(der, 'a certificate');
  if (bringsOwnCurve(der))
    throw new X509Error("the certificate's key uses explicit curve parameters: use a named curve");
  const native = new X509Certificate(der);
  // The library would take anything else for PEM, hex or base64.
  if (der[0] !== SEQUENCE) throw new X509Error('malformed certificate');
  const certificate = new ParsedCertificate(new Uint8Array(der));
  const { tbsCertificate: tbs, tbsCertificateRaw, signatureAlgorithm } = certificate.fields;
  const [signed, signature] = [bytes(tbsCertificateRaw ?? new ArrayBuffer(0)), bytes(certificate.signature)];
  const extensions = extensionsOf(tbs);
  const read = <T>(oid: string, type: new () => T): T | undefined => {
    const extension = extensions.get(oid);
    return extension && AsnConvert.parse(extension.value, type);
  };
  const { issuerName, subjectName } = namesIn(der);
  const limits = extensions.get(id_ce_nameConstraints);
  const constraints = read(id_ce_basicConstraints, BasicConstraints);
  const usages = read(id_ce_keyUsage, KeyUsage)?.toJSON();
  const extended = read(id_ce_extKeyUsage, ExtendedKeyUsage);
  if (extended?.length === 0) throw new X509Error('the certificate has an empty list of key usages');
  const subjectKeyId = read(id_ce_subjectKeyIdentifier, SubjectKeyIdentifier);
  const authorityKeyId = read(id_ce_authorityKeyIdentifier, AuthorityKeyIdentifier)?.keyIdentifier;
  const sameAlgorithm =
    tbs.signature.algorithm === signatureAlgorithm.algorithm &&
    Buffer.from(tbs.signature.parameters ?? new ArrayBuffer(0)).equals(
      Buffer.from(signatureAlgorithm.parameters ?? new ArrayBuffer(0)),
    );
  // The result depends only on this certificate and the key, and is dropped with either.
  const verificationBy = onceForEach((key: KeyObject) => ({
    isValid: sameAlgorithm && isSignatureOf(signed, signature, signatureAlgorithm, key),
  }));
  return {
    der,
    serialNumber: decimalSerial(native.serialNumber.replace('-', '')),
    issuerName,
    subjectName,
    subject: subjectOf(tbs.subject, extensions.get(id_ce_subjectAltName)?.value),
    notBeforeMs: certificate.notBefore.getTime(),
    notAfterMs: certificate.notAfter.getTime(),
    isCa: constraints?.cA === true,
    ...(constraints?.pathLenConstraint === undefined ? {} : { pathLength: constraints.pathLenConstraint }),
    ...(usages && { mayCertify: usages.includes('keyCertSign'), maySignLists: usages.includes('crlSign') }),
    ...(extended && { extendedUsages: [...extended] }),
    ...(subjectKeyId && { subjectKeyId: bytes(subjectKeyId.buffer) }),
    ...(authorityKeyId && { authorityKeyId: bytes(authorityKeyId.buffer) }),
    ...(limits && { nameConstraints: readNameConstraints(limits.value) }),
    extensions,
    publicKey: native.publicKey,
    isSignedBy: (key) => verificationBy(key).isValid,
  };
}

/** @throws X509Error for an extension that is there twice: which of them would count? */
function extensionsOf({ version, extensions = [] }: AsnCertificate['tbsCertificate']): Map<string, Extension> {
  const found = new Map<string, Extension>();
  for (const { extnID, critical, extnValue } of extensions) {
    if (found.has(extnID)) throw new X509Error(`the certificate has the extension ${extnID} twice`);
    found.set(extnID, { critical, value: bytes(extnValue.buffer) });
  }
  if (found.size > 0 && version !== 2) throw new X509Error('the certificate has extensions but is not X.509 version 3');
  return found;
}
