import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { shownCertificates } from '@coffer/handshakes';
import { der, readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { authorizationText } from './proof.ts';
import type { ProofCheck } from './proof.ts';
import { addressOf } from './outside-addresses.ts';
import { AcmeProblem } from './problem.ts';
import { connectSecure, reasonOf } from './stranger-connection.ts';

const PROTOCOL = 'acme-tls/1';
const PORT = 443;
const TIMEOUT_MS = 10_000;
/** `acmeIdentifier`. */
const IDENTIFIER = '1.3.6.1.5.5.7.1.31';

/** A certificate that the server of the name shows to who asks for ACME (RFC 8737, section 3). */
export const checkTls: ProofCheck = async (proof, config, signal) => {
  const host = proof.identifier.value;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const address = await addressOf(host, config, limit);
  const socket = connectSecure({ address, port: PORT, signal: limit }, host, [PROTOCOL]);
  try {
    await once(socket, 'secureConnect', { signal: limit });
    if (socket.alpnProtocol !== PROTOCOL) throw new Error(`the server did not negotiate ${PROTOCOL}`);
    const [shown] = shownCertificates(socket);
    if (!shown) throw new Error('the server presented no certificate');
    const digest = createHash('sha256').update(authorizationText(proof)).digest();
    const wrong = whatIsWrong(readCertificate(shown.raw), host, der.octets(digest));
    if (wrong !== undefined) throw new AcmeProblem('incorrectResponse', `${host}: ${wrong}`);
  } catch (error) {
    if (error instanceof AcmeProblem) throw error;
    throw new AcmeProblem('tls', `${host}:${String(PORT)}: ${reasonOf(error, limit)}`, { cause: error });
  } finally {
    socket.destroy();
  }
};

/** @param expected what `acmeIdentifier` has to hold */
function whatIsWrong(certificate: Certificate, host: string, expected: Uint8Array): string | undefined {
  const { subject, issuerName, subjectName, publicKey, extensions } = certificate;
  const { dnsNames, emails, addresses, uris, directoryNames, otherKinds } = subject;
  if (issuerName !== subjectName || !certificate.isSignedBy(publicKey)) return 'expected a self-signed certificate';
  const others = [emails, addresses, uris, directoryNames, otherKinds].flat();
  if (dnsNames.length !== 1 || dnsNames[0]?.toLowerCase() !== host || others.length > 0)
    return 'expected a certificate with this name as its only SAN';
  const { critical, value } = extensions.get(IDENTIFIER) ?? {};
  if (!critical || !value) return 'the certificate has no critical acmeIdentifier';
  return Buffer.from(value).equals(expected) ? undefined : 'the acmeIdentifier does not match this challenge';
}
