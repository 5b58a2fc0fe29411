import { X509Error, addressText, isSameKey, readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { certificates } from '../certificate-store.ts';
import { serialTextOf, toSerialKey } from '../pki.ts';
import { revoke } from '../revoke.ts';
import { signedPaths } from './acme-paths.ts';
import { byAccount } from './exchange.ts';
import type { AccountExchange } from './exchange.ts';
import { addressIdentifier, keyOf } from './identifiers.ts';
import { authorizations } from './orders.ts';
import { AcmeProblem, malformed } from './problem.ts';

/** @throws AcmeProblem */
function certificateIn(sent: unknown): Certificate {
  if (typeof sent !== 'string') throw malformed("bad request was lacking required field 'certificate'");
  try {
    return readCertificate(Buffer.from(sent, 'base64url'));
  } catch (error) {
    if (error instanceof X509Error) throw malformed(`failed to parse certificate: ${error.message}`);
    throw error;
  }
}

/**
 * Whether an account has proven all names of a certificate, whoever ordered it (RFC 8555, section 7.6).
 */
async function holdsNames(
  { context, signer }: AccountExchange,
  { subject: { dnsNames, addresses } }: Certificate,
): Promise<boolean> {
  const { view, nowMs } = context;
  const missing = new Set([
    ...dnsNames.map((name) => `dns:${name}`),
    ...addresses.map((address) => keyOf(addressIdentifier(addressText(address)))),
  ]);
  if (missing.size === 0) return false;
  for (const id of await authorizations.list(view, `${signer.id}/`, { limit: PROOFS_MAX })) {
    const proof = await authorizations.get(view, `${signer.id}/${id}`);
    if (proof?.status === 'valid' && proof.expiresMs > nowMs) missing.delete(keyOf(proof.identifier));
  }
  return missing.size === 0;
}

/** Of one account, that are looked at. */
const PROOFS_MAX = 1000;

export const revokeCertPaths = signedPaths('revoke-cert', {
  fields: {},
  synopsis: 'Takes a certificate back: by the account that ordered it, one that holds its names, or by its own key.',
  summary: 'Nothing, once it is revoked',
  async handler(exchange) {
    const { pki, context, key, payload = {}, signer } = exchange;
    const { view, offLoop, nowMs } = context;
    const certificate = certificateIn(payload.certificate);
    if (payload.reason !== undefined && payload.reason !== 0)
      throw new AcmeProblem('badRevocationReason', 'reason: expected 0 or none, since lists here tell no reasons');
    const serial = serialTextOf(certificate);
    const stored = await certificates.get(view, toSerialKey(serial));
    if (!stored || !Buffer.from(stored.certificate, 'base64').equals(certificate.der))
      throw malformed('unable to revoke certificate: it is not kept here');
    if (signer) {
      const own = byAccount(exchange);
      // Names say all of what ACME gave out. Others may be authorities, or for more than hosts.
      if (!stored.acme || (stored.acme.accountId !== signer.id && !(await holdsNames(own, certificate))))
        throw new AcmeProblem('unauthorized', 'the account has neither ordered the certificate nor proven its names');
    } else if (!isSameKey(certificate.publicKey, key.key))
      throw new AcmeProblem('unauthorized', 'the request is not signed by the key of the certificate');
    if (stored.revokedMs > 0)
      throw new AcmeProblem('alreadyRevoked', 'unable to revoke certificate: it has already been revoked');
    await revoke(pki, view, offLoop, serial, nowMs);
    return {};
  },
});
