import type { SecureContextOptions } from 'node:tls';
import { createClusterTls, issueLastingCertificate } from '@coffer/cluster';
import { Secret } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { Identity } from '../records.ts';

/** A certificate authority for one site, or for one activation token. */
export async function newIdentity(random: Random): Promise<Identity> {
  const { caCertificate, caKey } = await createClusterTls(random);
  return { certificate: caCertificate, key: caKey.reveal() };
}

/** What a node shows for its site. The key of this certificate never leaves the process. */
export async function credentialsOf({ certificate, key }: Identity, random: Random): Promise<SecureContextOptions> {
  const leaf = await issueLastingCertificate({ caCertificate: certificate, caKey: new Secret(key) }, 'site', random);
  return { cert: leaf.certificate, key: leaf.key.reveal(), minVersion: 'TLSv1.3' };
}
