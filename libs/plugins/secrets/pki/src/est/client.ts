import { RequestError, badRequest, basicPair } from '@coffer/sdk';
import type { DelegatedLogin, RawResponse, ReadableView, Request, RequestContext } from '@coffer/sdk';
import { X509Error, readCertificate } from '@coffer/x509';
import { certificates } from '../inventory/certificate-store.ts';
import type { StoredCertificate } from '../inventory/certificate-store.ts';
import { oneChainOf, signerIn } from '../issuers/issuer-chain.ts';
import { lookUpIssuer } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import { serialTextOf, toSerialKey } from '../pki.ts';
import type { Authenticators } from './est-config.ts';

/** The same for a wrong password, a locked user and an unknown certificate. */
const UNAUTHORIZED: RawResponse = {
  status: 401,
  contentType: 'text/plain',
  body: 'authentication required: send a username and password, or a client certificate, accepted by an authenticator in config/est\n',
  headers: { 'www-authenticate': 'Basic realm="est"' },
};

/** A client that sends a password is judged by that alone, whatever certificate it shows. */
const passwordOf = ({ headers }: Request): string | undefined => basicPair(headers.authorization);

/** The login for a request. @throws RequestError where it brings nothing that an authenticator takes */
export function loginOf({ cert, userpass }: Authenticators, request: Request): DelegatedLogin {
  const refusal = new RequestError('permission-denied', undefined, { raw: UNAUTHORIZED });
  const pair = passwordOf(request);
  if (pair === undefined) {
    if (!cert || !request.connection.clientCertificates?.length) throw refusal;
    return { accessor: cert.accessor, path: 'login', data: cert.cert_role ? { name: cert.cert_role } : {}, refusal };
  }
  const colon = pair.indexOf(':');
  if (!userpass || colon < 1) throw refusal;
  const data = { password: pair.slice(colon + 1) };
  return { accessor: userpass.accessor, path: `login/${pair.slice(0, colon)}`, data, refusal };
}

/** What is kept of the certificate whose key the client has proven to hold; undefined for one of another authority. */
async function storedFor(view: ReadableView, shown: string | undefined): Promise<StoredCertificate | undefined> {
  if (shown === undefined) return undefined;
  try {
    const { serialNumber, issuerName } = readCertificate(Buffer.from(shown, 'base64'));
    const stored = await certificates.get(view, toSerialKey(serialTextOf({ serialNumber })));
    // By number and issuer, as lists name it: the holder can write its signature in another way.
    return stored && readCertificate(Buffer.from(stored.certificate, 'base64')).issuerName === issuerName
      ? stored
      : undefined;
  } catch (error) {
    if (error instanceof X509Error) throw badRequest(`failed to parse the client certificate: ${error.message}`);
    throw error;
  }
}

/** The issuer of a certificate and those above it; none where it is gone. It may have come back under another id. */
async function issuersOf(
  view: ReadableView,
  { issuerId, certificate }: StoredCertificate,
): Promise<readonly FoundIssuer[]> {
  const issuer =
    (await lookUpIssuer(view, issuerId)) ?? (await signerIn(view, readCertificate(Buffer.from(certificate, 'base64'))));
  return issuer ? oneChainOf(view, issuer) : [];
}

const isRevoked = (stored: StoredCertificate, above: readonly FoundIssuer[]): boolean =>
  stored.revokedMs > 0 || above.some(({ issuer }) => issuer.revokedMs > 0);

/**
 * The auth method knows of a revocation only where it was told to ask. Without this, a revoked certificate would buy
 * its successor.
 *
 * @throws RequestError
 */
export async function refuseRevoked({ request, view }: RequestContext): Promise<void> {
  if (passwordOf(request) !== undefined) return;
  const shown = await storedFor(view, request.connection.clientCertificates?.[0]);
  if (shown && isRevoked(shown, await issuersOf(view, shown)))
    throw new RequestError('permission-denied', 'the client certificate or its issuer is revoked');
}

/**
 * @param certificate DER as base64
 * @returns its issuers, if the mount stores it, it has not expired, and neither it nor an issuer is revoked
 */
export async function validChainOf(
  view: ReadableView,
  certificate: string,
  nowMs: number,
): Promise<readonly FoundIssuer[] | undefined> {
  const stored = await storedFor(view, certificate);
  if (stored?.certificate !== certificate || stored.notAfterMs <= nowMs) return undefined;
  const above = await issuersOf(view, stored);
  return above.length > 0 && !isRevoked(stored, above) ? above : undefined;
}

/** @returns the certificate that is renewed, as DER. @throws RequestError unless it is a good one of the mount */
export async function renewedBy({ request, view, nowMs }: RequestContext): Promise<Buffer> {
  const [shown] = request.connection.clientCertificates ?? [];
  if (shown !== undefined && (await validChainOf(view, shown, nowMs))) return Buffer.from(shown, 'base64');
  throw new RequestError(
    'permission-denied',
    'client certificate rejected: it must be valid and stored in this PKI mount',
  );
}
