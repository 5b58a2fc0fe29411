import { createHash, createPrivateKey, generateKeyPair, sign, X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import type { Clock, Random } from '@coffer/kernel';
import { der, Secret } from '@coffer/kernel';
import type { ClusterTls } from '../cluster.ts';
import { nodeName } from './node-name.ts';

/** ECDSA with SHA-256 (RFC 5758, section 3.2); the keys are on P-256. */
const ALGORITHM = der.sequence(der.objectId('1.2.840.10045.4.3.2'));
/** RFC 5280, section 4.1.2.2 allows at most 20; 16 random bytes are unique without a register. */
const SERIAL_BYTES = 16;
/** An authority is good at any time: the clock by which it was made may have been wrong. */
const EVER = {
  notBeforeMs: 0,
  // Stands for no end (RFC 5280, section 4.1.2.5).
  notAfterMs: Date.UTC(9999, 11, 31, 23, 59, 59),
};
/** How long a node's own certificate is good for at most; it signs itself another well before. */
export const LEAF_LIFE_MS = 48 * 3_600_000;
/** How far the clocks of two nodes may be apart, in milliseconds. */
const BACKDATE_MS = 3_600_000;
/** Of a key on P-256, as it stands at the end of its DER. */
const POINT_BYTES = 65;

const newKeys = promisify(generateKeyPair);

/** What a node shows to its peers. */
export interface NodeCertificate {
  /** PEM, the leaf alone. */
  readonly certificate: string;
  /** PKCS #8 PEM. It never leaves the process. */
  readonly key: Secret<string>;
  readonly notAfterMs: number;
}

/** Makes the certificate authority of a new cluster: ECDSA on P-256, restricted to signing leaves. */
export async function createClusterTls(random: Random): Promise<ClusterTls> {
  const { publicKey, privateKey } = await newKeys('ec', { namedCurve: 'P-256' });
  const caCertificate = authorityCertificate(privateKey, random, `coffer cluster ${random.uuid()}`, publicKey);
  return { caCertificate, caKey: new Secret(pemOf(privateKey)) };
}

/**
 * The authorities that a node trusts, as TLS takes them: names and keys, good at any time. Those of early versions
 * have times of the clock by which they were made. If that was ahead, no node would trust another before then.
 *
 * Neither times nor signature of a trust anchor count (RFC 5280, section 6.1.1, d), and the key of a predecessor is
 * gone: the first authority signs them all.
 *
 * @returns certificates in PEM
 */
export function trustAnchors({ caCertificate, caKey }: ClusterTls, random: Random): readonly string[] {
  const signingKey = createPrivateKey(caKey.reveal());
  return certificatesOf(caCertificate).map((certificate) => {
    const authority = new X509Certificate(certificate);
    return authorityCertificate(signingKey, random, commonNameOf(authority), authority.publicKey);
  });
}

function authorityCertificate(signingKey: KeyObject, random: Random, commonName: string, publicKey: KeyObject): string {
  const name = authorityName(commonName);
  return signedCertificate(signingKey, random, {
    issuer: name,
    subject: name,
    ...EVER,
    publicKey,
    extensions: [
      // An authority, below which there is no other.
      extension('2.5.29.19', true, der.sequence(der.boolean(true), der.integer(0))),
      // It signs certificates and lists of revoked ones.
      extension('2.5.29.15', true, der.namedBits([5, 6])),
      extension('2.5.29.14', false, der.octets(keyIdOf(publicKey))),
    ],
  });
}

/**
 * Signs a certificate for a node, with a fresh key: `<nodeId>.coffer.internal` as the only name, for both ends of a
 * connection, backdated by an hour.
 *
 * @param lifeMs how long it is good for
 * @throws RangeError if the node id cannot stand in a certificate
 */
export async function issueNodeCertificate(
  tls: ClusterTls,
  nodeId: string,
  clock: Clock,
  random: Random,
  lifeMs = LEAF_LIFE_MS,
): Promise<NodeCertificate> {
  const nowMs = clock.nowMs();
  return issueLeaf(tls, nodeName(nodeId), random, { notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: nowMs + lifeMs });
}

/** As `issueNodeCertificate`, but valid at any time: for peers that must be able to report a wrong clock. */
export const issueLastingCertificate = (tls: ClusterTls, name: string, random: Random): Promise<NodeCertificate> =>
  issueLeaf(tls, nodeName(name), random, EVER);

async function issueLeaf(
  tls: ClusterTls,
  name: string,
  random: Random,
  { notBeforeMs, notAfterMs }: typeof EVER,
): Promise<NodeCertificate> {
  const authority = new X509Certificate(certificatesOf(tls.caCertificate)[0] ?? '');
  const { publicKey, privateKey } = await newKeys('ec', { namedCurve: 'P-256' });
  const certificate = signedCertificate(createPrivateKey(tls.caKey.reveal()), random, {
    issuer: authorityName(commonNameOf(authority)),
    subject: der.sequence(),
    notBeforeMs,
    notAfterMs,
    publicKey,
    extensions: [
      // No authority, for digital signatures, at servers and at clients.
      extension('2.5.29.19', true, der.sequence()),
      extension('2.5.29.15', true, der.namedBits([0])),
      extension('2.5.29.37', true, der.sequence(...['1', '2'].map((use) => der.objectId(`1.3.6.1.5.5.7.3.${use}`)))),
      // An empty subject makes the alternative name critical (RFC 5280, section 4.2.1.6).
      extension('2.5.29.17', true, der.sequence(der.implicit(2, Buffer.from(name)))),
      extension('2.5.29.35', false, der.sequence(der.implicit(0, keyIdOf(authority.publicKey)))),
    ],
  });
  return { certificate, key: new Secret(pemOf(privateKey)), notAfterMs };
}

interface CertificateParts {
  /** Names as DER. */
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly publicKey: KeyObject;
  readonly extensions: readonly Uint8Array[];
}

/**
 * Written by hand, since a library for all certificates takes a tenth of a node's start (RFC 5280, section 4.1).
 *
 * @returns PEM
 */
function signedCertificate(signingKey: KeyObject, random: Random, parts: CertificateParts): string {
  const content = der.sequence(
    der.explicit(0, der.integer(2)),
    der.integer(serialNumber(random)),
    ALGORITHM,
    parts.issuer,
    der.sequence(der.time(parts.notBeforeMs), der.time(parts.notAfterMs)),
    parts.subject,
    parts.publicKey.export({ type: 'spki', format: 'der' }),
    der.explicit(3, der.sequence(...parts.extensions)),
  );
  const whole = der.sequence(content, ALGORITHM, der.bits(sign('sha256', content, signingKey)));
  return new X509Certificate(whole).toString();
}

const extension = (oid: string, isCritical: boolean, value: Uint8Array): Buffer =>
  der.sequence(der.objectId(oid), ...(isCritical ? [der.boolean(true)] : []), der.octets(value));

const commonNameOf = (authority: X509Certificate): string => authority.subject.replace(/^CN=/, '');

/** A `Name` that has a common name alone. */
const authorityName = (text: string): Buffer =>
  der.sequence(der.set(der.sequence(der.objectId('2.5.4.3'), der.printableText(text))));

/** The usual name of a key: the hash of its bits (RFC 5280, section 4.2.1.2, method 1). */
const keyIdOf = (publicKey: KeyObject): Buffer =>
  createHash('sha1')
    .update(publicKey.export({ type: 'spki', format: 'der' }).subarray(-POINT_BYTES))
    .digest();

/** The certificates of a bundle in PEM, one by one. */
export function certificatesOf(bundle: string): readonly string[] {
  return bundle.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
}

/** Certificates in PEM as one text. */
export function bundleOf(...certificates: readonly string[]): string {
  return certificates.map((certificate) => `${certificate.trimEnd()}\n`).join('');
}

/** SHA-256 of a certificate (PEM), in hexadecimal. */
export function fingerprintOf(certificate: string): string {
  return new X509Certificate(certificate).fingerprint256.replaceAll(':', '').toLowerCase();
}

/** Positive: the top bit is clear and the next one set, so that the length is always the same. */
function serialNumber(random: Random): Uint8Array {
  const bytes = random.bytes(SERIAL_BYTES);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes;
}

const pemOf = (privateKey: KeyObject): string => privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
