import { X509Certificate, generateKeyPairSync } from 'node:crypto';
import type { Clock, Random } from '@coffer/kernel';
import { der, extensions, writeCertificateSync, writeSubject } from '@coffer/x509';

/** A self-signed certificate and its private key, as PEM. */
export interface TlsIdentity {
  readonly certificate: string;
  readonly key: string;
}

/** Each side trusts the certificate of the other, and no CA. */
export interface TlsPeers {
  readonly own: TlsIdentity;
  /** PEM. */
  readonly peerCertificate: string;
}

const YEAR_MS = 365 * 86_400_000;
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const DNS_NAME = 2;

/**
 * An identity for the life of one process. Each side is both client and server, and is verified as `localhost`. The
 * long validity keeps a clock correction from breaking the connection.
 */
export function newTlsIdentity(clock: Clock, random: Random): TlsIdentity {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const name = writeSubject({ commonName: ['localhost'] });
  const certificate = writeCertificateSync(
    {
      serialNumber: Buffer.concat([Buffer.of(1), random.bytes(15)]),
      issuer: name,
      subject: name,
      notBeforeMs: clock.nowMs() - YEAR_MS,
      notAfterMs: clock.nowMs() + 20 * YEAR_MS,
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
      extensions: [
        extensions.basicConstraints(true),
        extensions.keyUsage(['DigitalSignature', 'CertSign']),
        extensions.extendedKeyUsage([SERVER_AUTH, CLIENT_AUTH]),
        extensions.otherNames(der.sequence(der.implicit(DNS_NAME, Buffer.from('localhost'))), false),
      ],
    },
    { type: 'ec', secret: privateKey, hashBits: 256, isPss: false },
  );
  return {
    certificate: new X509Certificate(certificate).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
