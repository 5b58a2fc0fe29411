import { createPrivateKey } from 'node:crypto';
import { normalizePem } from '@coffer/kernel';
import { userNameBy } from '@coffer/name-template';
import type { MountContext } from '@coffer/sdk';
import { certificatesOf, extensions, makingPair, newCertificate, pemOf, writeSubject } from '@coffer/x509';
import type { Signer } from '@coffer/x509';
import type { CertificateConfig } from './certificate-config.ts';
import { harmless } from './user-name.ts';
import type { NameParts } from './user-name.ts';

export interface ClientCertificate {
  readonly commonName: string;
  /** PEM. */
  readonly certificate: string;
  /** PEM. Secret. */
  readonly privateKey: string;
}

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2';
const CURVES: Readonly<Record<number, string>> = {
  224: 'secp224r1',
  256: 'prime256v1',
  384: 'secp384r1',
  521: 'secp521r1',
};
/** Clocks of databases may be behind. In milliseconds. */
const EARLIER_MS = 30_000;

/** A key and a certificate for a user of a database. @throws RequestError for a template that makes no name */
export async function certify(
  mount: MountContext,
  config: CertificateConfig,
  names: NameParts & { readonly Username: string },
  expiresMs: number,
): Promise<ClientCertificate> {
  const { keyType, keyBits, caCert, signatureBits: hashBits } = config;
  const commonName = harmless(userNameBy(config.commonNameTemplate || '{{.Username}}', { ...names }, mount));
  const kind = { rsa: keyBits, ec: CURVES[keyBits] ?? '', ed25519: 'ed25519' }[keyType];
  const pair = await mount.offLoop(makingPair, kind);
  const [authority] = certificatesOf(caCert);
  if (!authority) throw new Error('the role has no CA certificate');
  const caKey = createPrivateKey(normalizePem(config.caPrivateKey));
  const signer: Signer = {
    type: caKey.asymmetricKeyType as Signer['type'],
    secret: caKey,
    hashBits,
    isPss: false,
  };
  const parts = {
    issuer: Buffer.from(authority.subjectName, 'hex'),
    subject: writeSubject({ commonName: [commonName] }),
    publicKey: Buffer.from(pair.publicKey, 'base64'),
    issuerKeyId: authority.subjectKeyId ?? new Uint8Array(0),
    notBeforeMs: mount.clock.nowMs() - EARLIER_MS,
    notAfterMs: Math.min(expiresMs, authority.notAfterMs),
    extensions: [
      extensions.keyUsage(['DigitalSignature', 'KeyEncipherment', 'KeyAgreement']),
      extensions.extendedKeyUsage([CLIENT_AUTHENTICATION]),
    ],
  };
  const { der } = await newCertificate(mount.random, signer, parts, (work, ...args) => mount.offLoop(work, ...args));
  return {
    commonName,
    certificate: pemOf('CERTIFICATE', der.toString('base64')),
    privateKey: pemOf('PRIVATE KEY', pair.secret),
  };
}
