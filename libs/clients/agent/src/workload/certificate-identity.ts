import { X509Certificate, createPrivateKey } from 'node:crypto';
import type { ApiResponse } from '@coffer/api-client';
import { MissingSecret } from '../secrets/query.ts';
import type { X509Svid } from './workload-service.ts';

/** A certificate is renewed after so much of its life. */
const RENEWED_AFTER = 0.5;

export interface IssuedIdentity {
  readonly svid: X509Svid;
  /** When there is to be another one, in wall-clock milliseconds. */
  readonly renewMs: number;
}

/**
 * What a role of the secrets engine `pki` issued, as SPIFFE wants it (X509-SVID, section 4).
 *
 * @throws MissingSecret where the answer has no certificate for this identity
 */
export function identityIn(answer: ApiResponse | undefined, spiffeId: string): IssuedIdentity {
  const { certificate, private_key: key, issuing_ca: issuer, ca_chain: chain } = answer?.data ?? {};
  if (typeof certificate !== 'string' || typeof key !== 'string')
    throw new MissingSecret('the role issued no certificate with a key');
  const own = new X509Certificate(certificate);
  if (own.subjectAltName !== `URI:${spiffeId}`)
    throw new MissingSecret(`the certificate is for ${own.subjectAltName ?? 'nobody'}: expected URI:${spiffeId} alone`);
  const above = (Array.isArray(chain) && chain.length > 0 ? chain : [issuer])
    .filter((pem) => typeof pem === 'string')
    .map((pem) => new X509Certificate(pem));
  const roots = above.filter((one) => one.checkIssued(one));
  // An authority that does not know its root is what others have to trust.
  const anchors = roots.length > 0 ? roots : above.slice(-1);
  const between = above.filter((one) => !anchors.includes(one));
  const [from, to] = [Date.parse(own.validFrom), Date.parse(own.validTo)];
  return {
    svid: {
      spiffeId,
      x509Svid: Buffer.concat([own, ...between].map(({ raw }) => raw)),
      x509SvidKey: createPrivateKey(key).export({ type: 'pkcs8', format: 'der' }),
      bundle: Buffer.concat(anchors.map(({ raw }) => raw)),
    },
    renewMs: from + (to - from) * RENEWED_AFTER,
  };
}
