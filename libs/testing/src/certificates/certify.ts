import { randomBytes, webcrypto } from 'node:crypto';
// x509 registers its services by decorators, which need the metadata API first.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const HOUR_MS = 3_600_000;

/** A certificate with its key: both sides of a handshake, or an authority. */
export interface Certified {
  readonly certPem: string;
  readonly keyPem: string;
  readonly der: Uint8Array;
  /** Hexadecimal. */
  readonly serialNumber: string;
  readonly subject: string;
  readonly keys: webcrypto.CryptoKeyPair;
}

export interface CertifyOptions {
  /** Itself if left out. */
  readonly issuer?: Certified;
  /** An authority, for any number of others below it, or for so many. */
  readonly authority?: boolean | number;
  /** Alternative names. */
  readonly names?: x509.JsonGeneralNames;
  /** Extended key usages, by OID. */
  readonly usages?: readonly string[];
  /** Further extensions: OID, DER, whether it is critical. */
  readonly extensions?: readonly (readonly [oid: string, value: Uint8Array, critical?: boolean])[];
  /** Milliseconds since 1970; an hour before and after now if left out. */
  readonly notBeforeMs?: number;
  readonly notAfterMs?: number;
  /** Hexadecimal; by chance if left out. */
  readonly serialNumber?: string;
  /** Those of another certificate, to certify a key again. */
  readonly keys?: webcrypto.CryptoKeyPair;
  /** Of the signature. */
  readonly hash?: 'SHA-1' | 'SHA-256';
}

/** Signs a certificate of any kind, sound or not. @param subject `CN=ann,OU=sales` */
export async function certify(subject: string, options: CertifyOptions = {}): Promise<Certified> {
  const { issuer, authority = false, names, usages, extensions = [], hash = 'SHA-256' } = options;
  const keys = options.keys ?? (await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']));
  const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;
  const pathLength = typeof authority === 'number' ? authority : undefined;
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: options.serialNumber ?? `01${randomBytes(15).toString('hex')}`,
    notBefore: new Date(options.notBeforeMs ?? Date.now() - HOUR_MS),
    notAfter: new Date(options.notAfterMs ?? Date.now() + HOUR_MS),
    issuer: issuer?.subject ?? subject,
    subject,
    signingAlgorithm: { ...ALGORITHM, hash },
    publicKey: keys.publicKey,
    signingKey: (issuer ?? { keys }).keys.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(authority !== false, pathLength, true),
      new x509.KeyUsagesExtension(authority === false ? digitalSignature : keyCertSign | cRLSign, true),
      ...(names ? [new x509.SubjectAlternativeNameExtension(names)] : []),
      ...(usages ? [new x509.ExtendedKeyUsageExtension([...usages])] : []),
      ...extensions.map(([oid, value, critical = false]) => new x509.Extension(oid, critical, new Uint8Array(value))),
    ],
  });
  const key = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey));
  return {
    certPem: `${certificate.toString('pem')}\n`,
    keyPem: x509.PemConverter.encode(key, 'PRIVATE KEY'),
    der: new Uint8Array(certificate.rawData),
    serialNumber: certificate.serialNumber,
    subject,
    keys,
  };
}

/** A list of certificates that an authority takes back, in PEM. */
export async function revocationList(
  issuer: Certified,
  revoked: readonly Certified[],
  atMs = Date.now(),
): Promise<string> {
  const list = await x509.X509CrlGenerator.create({
    issuer: issuer.subject,
    thisUpdate: new Date(atMs - HOUR_MS),
    nextUpdate: new Date(atMs + HOUR_MS),
    entries: revoked.map(({ serialNumber }) => ({ serialNumber, revocationDate: new Date() })),
    signingAlgorithm: ALGORITHM,
    signingKey: issuer.keys.privateKey,
  });
  return x509.PemConverter.encode(list.rawData, 'X509 CRL');
}
