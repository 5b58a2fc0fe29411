import { badRequest } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { permitsNames, readCertificate } from '@coffer/x509';
import { chainOf, oneChainOf } from '../issuers/issuer-chain.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import { checkReadable } from '../issuing/requested-extensions.ts';

/**
 * Rejects a new certificate that clients would reject for the name constraints of its chain.
 *
 * @param certificate DER as base64
 * @throws RequestError `bad-request`
 */
export async function checkNameConstraints(
  view: ReadableView,
  issuer: FoundIssuer,
  certificate: string,
): Promise<void> {
  if (issuer.issuer.disabledChecks?.includes('disable_name_constraint_checks')) return;
  const chain = await oneChainOf(view, issuer);
  if (!chain.some((ca) => ca.certificate.nameConstraints)) return;
  // With cross-signed CAs a client may find another chain, which shares only the issuer with this one.
  const binding = (await chainOf(view, issuer)).length > chain.length ? [issuer] : chain;
  checkReadable(certificate);
  // Not all clients apply the constraints to the common name.
  const names = { ...readCertificate(Buffer.from(certificate, 'base64')).subject, commonName: '' };
  const violated = binding.find(
    ({ certificate: { nameConstraints } }) => nameConstraints && !permitsNames(nameConstraints, names),
  );
  if (violated)
    throw badRequest(
      `a requested name is outside the name constraints of the CA "${violated.certificate.subject.commonName}", so clients ` +
        'would reject the certificate: change the names, or set disable_name_constraint_checks on the issuer',
    );
}
