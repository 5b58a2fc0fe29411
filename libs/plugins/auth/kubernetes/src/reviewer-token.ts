import type { CredentialGuard } from '@coffer/sdk';
import type { Config } from './config.ts';

/** Whether both name the same API server, and verify it in the same way. */
export const isSameServer = (a: Config, b: Config): boolean =>
  a.host === b.host && a.caCert === b.caCert && a.disableLocalCaJwt === b.disableLocalCaJwt;

/** `wanted` with the stored reviewer token. @throws RequestError where that would go to another server */
export function withStoredReviewer(wanted: Config, stored: Config | undefined, guard: CredentialGuard): Config {
  if (!stored?.tokenReviewerJwt) return wanted;
  if (!isSameServer(wanted, stored))
    guard({
      credential: 'token_reviewer_jwt',
      change: 'kubernetes_host, kubernetes_ca_cert or disable_local_ca_jwt changes',
    });
  return { ...wanted, tokenReviewerJwt: stored.tokenReviewerJwt };
}
