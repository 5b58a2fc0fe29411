import type { Clock, Random } from '@coffer/kernel';
// x509 registers its services by decorators, which need the metadata API first.
import 'reflect-metadata';
import { Crypto } from '@peculiar/webcrypto';
import * as x509 from '@peculiar/x509';

const webcrypto = new Crypto();

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const LIFE_MS = 365 * 86_400_000;
const BACKDATE_MS = 3_600_000;

/** A certificate for a server, and the authority that was made for it alone. PEM. */
export interface OwnCertificate {
  readonly cert: string;
  readonly key: string;
  readonly authority: string;
}

/** Makes both, good for a year. The key of the authority is forgotten at once. */
export async function ownCertificate(
  authorityName: string,
  names: readonly x509.JsonGeneralName[],
  clock: Clock,
  random: Random,
): Promise<OwnCertificate> {
  const notBefore = new Date(clock.nowMs() - BACKDATE_MS);
  const notAfter = new Date(clock.nowMs() + LIFE_MS);
  const serial = (): string => Buffer.from(random.bytes(16)).toString('hex').replace(/^./, '1');
  const authorityKeys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const authority = await x509.X509CertificateGenerator.createSelfSigned(
    {
      serialNumber: serial(),
      name: `CN=${authorityName}`,
      notBefore,
      notAfter,
      signingAlgorithm: ALGORITHM,
      keys: authorityKeys,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(authorityKeys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const leaf = await x509.X509CertificateGenerator.create(
    {
      serialNumber: serial(),
      issuer: authority.subject,
      subject: `CN=${names[0]?.value ?? ''}`,
      notBefore,
      notAfter,
      signingAlgorithm: ALGORITHM,
      publicKey: keys.publicKey,
      signingKey: authorityKeys.privateKey,
      extensions: [
        new x509.BasicConstraintsExtension(false),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension([...names]),
        // Strict clients, such as Python, reject a chain without key identifiers.
        await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)).toString('base64');
  const key = `-----BEGIN PRIVATE KEY-----\n${pkcs8.replaceAll(/.{64}/g, '$&\n').trimEnd()}\n-----END PRIVATE KEY-----\n`;
  return { cert: leaf.toString('pem'), key, authority: authority.toString('pem') };
}
