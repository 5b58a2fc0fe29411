import { X509Certificate } from 'node:crypto';
import { normalizePem } from '@coffer/kernel';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/** The extended key usages `clientAuth` and `anyExtendedKeyUsage`. */
const CLIENT_USAGES = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];
/** What `openssl x509 -addtrust clientAuth` appends to a certificate, in DER. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/**
 * The `ca` of a TLS server that trusts every certificate of `caPem` for clients, as Go does. `tls.Server` drops
 * `allowPartialTrustChain`, so those that are not self-signed are marked as trusted in OpenSSL's own PEM format.
 */
export const clientTrustAnchors = (caPem: string): string => normalizePem(caPem).replaceAll(CERTIFICATE, marked);

function marked(pem: string): string {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch {
    // The listener's configuration check reports it, with the file's name.
    return pem;
  }
  // OpenSSL does not check the extended key usage of a marked certificate.
  const usages = certificate.keyUsage as readonly string[] | undefined;
  const isForClients = usages?.some((usage) => CLIENT_USAGES.includes(usage)) ?? true;
  if (!isForClients || certificate.checkIssued(certificate)) return pem;
  const base64 = Buffer.concat([certificate.raw, TRUSTED_FOR_CLIENTS]).toString('base64');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${base64.replaceAll(/.{1,64}/g, '$&\n')}-----END TRUSTED CERTIFICATE-----`;
}
