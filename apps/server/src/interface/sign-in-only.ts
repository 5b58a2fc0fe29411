import type { ServeClient } from '@coffer/gateway';
import { SESSION_HEADER } from './own-page.ts';

const WITH_SESSION =
  /^\/ui\/v1\/(sys\/(seal-status|internal\/ui\/mounts)|auth\/token\/(lookup|revoke)-self|identity\/oidc\/provider\/[^/?]+\/authorize)(\?|$)/;
const WITHOUT_SESSION = /^\/ui\/v1\/(auth\/|identity\/oidc\/provider\/)/;
const LOGIN_MFA = /^\/ui\/v1\/(sys\/mfa\/validate|identity\/mfa\/method\/totp\/self-enroll)$/;

/** Where the UI is disabled, a browser's session serves the OIDC provider's authorization page and nothing else. */
export function signInOnly(sessions: ServeClient, others: ServeClient): ServeClient {
  return (message, response, client) => {
    const { url = '', headers } = message;
    const ignoresSession = headers[SESSION_HEADER] === 'begin' || headers[SESSION_HEADER] === 'none';
    const isAllowed = WITH_SESSION.test(url) || (ignoresSession && (WITHOUT_SESSION.test(url) || LOGIN_MFA.test(url)));
    (isAllowed ? sessions : others)(message, response, client);
  };
}
