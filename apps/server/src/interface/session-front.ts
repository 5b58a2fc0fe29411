import type { IncomingMessage } from 'node:http';
import type { RequestHandler, ServeClient } from '@coffer/gateway';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { EXTEND, HALF_HEADER, SESSION_HEADER, placeOf, refusalOf } from './own-page.ts';
import type { BrowserSession, SessionCookies } from './session-cookies.ts';

/** The API as the interface asks it: `/ui/v1/…` is `/v1/…` with the token of the browser's session. */
const PREFIX = '/ui';
/** Where those requests begin. */
export const SESSION_API = `${PREFIX}/v1/`;

/** A session that is used gets a new cookie once in so many milliseconds. */
const RENEW_MS = 60_000;

/**
 * Serves the requests of the interface, and leaves all others alone.
 *
 * @param handler answers with `SessionAnswers`
 */
export function sessionFront(
  handler: RequestHandler,
  cookies: SessionCookies,
  clock: Clock,
  others: ServeClient,
): ServeClient {
  return (message, response, client) => {
    if (!message.url?.startsWith(SESSION_API)) {
      others(message, response, client);
      return;
    }
    const refusal = refusalOf(message.headers);
    if (refusal !== undefined) {
      handler.reject(message, response, new RequestError('permission-denied', refusal));
      return;
    }
    const way = message.headers[SESSION_HEADER];
    const place = placeOf(message.headers);
    const half = String(message.headers[HALF_HEADER]);
    const session = cookies.open(message.headers.cookie, place, half);
    delete message.headers.cookie;
    delete message.headers[HALF_HEADER];
    message.url = message.url.slice(PREFIX.length);
    // A login that is tried out needs none, and its answer is not searched for one.
    if (way !== 'begin' && way !== 'none') takeToken(message, way === 'try' ? undefined : session);
    if (session) {
      const isDue = way === 'active' && clock.nowMs() - session.usedMs > RENEW_MS;
      const cookie = way === 'end' ? cookies.clear(place) : isDue ? cookies.seal(session, place, half) : undefined;
      if (cookie !== undefined) response.setHeader('set-cookie', cookie);
      if (isDue && session.isOwn) message.headers[SESSION_HEADER] = EXTEND;
    }
    // A token that somebody brought along is theirs, and lives on.
    if (way === 'end' && session?.isOwn === false) {
      message.url = '/v1/auth/token/lookup-self';
      message.headers[SESSION_HEADER] = 'idle';
    }
    handler.handle(message, response, client);
  };
}

/** The session's token counts, and no other. */
function takeToken({ headers }: IncomingMessage, session: BrowserSession | undefined): void {
  delete headers.authorization;
  if (session) headers['x-vault-token'] = session.token;
  else delete headers['x-vault-token'];
}
