import { badRequest } from '@coffer/sdk';
import type { Config } from './config.ts';

/** Whether both name the same API server, and verify it in the same way. */
export const isSameServer = (a: Config, b: Config): boolean =>
  a.host === b.host && a.caCert === b.caCert && a.disableLocalCaJwt === b.disableLocalCaJwt;

/** `wanted` with the stored reviewer token. @throws RequestError where that would go to another server */
export function withStoredReviewer(wanted: Config, stored: Config | undefined): Config {
  if (!stored?.tokenReviewerJwt) return wanted;
  if (!isSameServer(wanted, stored))
    throw badRequest(
      'token_reviewer_jwt: required when kubernetes_host, kubernetes_ca_cert or disable_local_ca_jwt changes: the stored token is not sent to a different server',
    );
  return { ...wanted, tokenReviewerJwt: stored.tokenReviewerJwt };
}
