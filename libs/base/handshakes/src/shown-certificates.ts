import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/** Node tells the issuers once. */
const shown = new WeakMap<TLSSocket, readonly X509Certificate[]>();

/** All that the other side has shown in its handshake, as it sent them: its own, and what it says is above that. */
export function shownCertificates(secured: TLSSocket): readonly X509Certificate[] {
  const known = shown.get(secured);
  if (known) return known;
  const certificates: X509Certificate[] = [];
  let certificate = secured.getPeerX509Certificate();
  for (; certificate; certificate = certificate.issuerCertificate) certificates.push(certificate);
  shown.set(secured, certificates);
  return certificates;
}
