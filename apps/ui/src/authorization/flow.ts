import { ApiError } from '../api/api-error.ts';
import { callText } from '../api/call.ts';
import type { CallOptions } from '../api/call.ts';
import { signInNamespace } from '../api/namespace.ts';
import { SessionEnded } from '../api/session-end.ts';
import { sessionHalf } from '../api/session-half.ts';
import { hasOwnToken, isSessionUnusable, switchToSessionless } from '../api/sessionless.ts';
import { nowMs } from '../clock.ts';
import { isEnding } from '../session/ending.ts';
import { readSession } from '../session/session.ts';
import { matchesHint } from './request.ts';
import type { AuthorizationRequest } from './request.ts';

/** A request whose redirect URI the server has accepted for the client. No other request is ever redirected. */
export type ValidatedRequest = AuthorizationRequest & { readonly redirectUri: URL };

/** What the page does next. A confirmation names an account unless the user has just signed in. */
export type Step =
  | { readonly kind: 'redirect'; readonly url: string }
  | { readonly kind: 'sign-in'; readonly request: ValidatedRequest; readonly reason: string }
  | { readonly kind: 'confirm'; readonly request: ValidatedRequest; readonly account?: string };

type Fields = Readonly<Record<string, string>>;

const TIMEOUT_MS = 30_000;
/** Allows for the time that a request takes to reach the active node. */
const LATENCY_SECONDS = 5;

async function askProvider(request: AuthorizationRequest, endpoint: string, options: CallOptions): Promise<Fields> {
  const path = `identity/oidc/provider/${request.provider}/${endpoint}`;
  const query = { ...request.query, ...options.query };
  return JSON.parse(await callText('GET', path, { ...options, query, namespace: request.namespace })) as Fields;
}

function redirect({ redirectUri, query: { state } }: ValidatedRequest, fields: Fields): Step {
  const url = new URL(redirectUri);
  for (const [name, value] of Object.entries({ ...fields, state })) if (value) url.searchParams.set(name, value);
  return { kind: 'redirect', url: url.href };
}

/** RFC 6749 allows only printable ASCII without quotes and backslashes in the description. */
export const reject = (request: ValidatedRequest, error: string, description: string): Step =>
  redirect(request, { error, error_description: description.replaceAll(/[^ -~]|["\\]/g, '') });

const needLogin = (request: ValidatedRequest, reason = ''): Step =>
  request.prompts.includes('none')
    ? reject(request, 'login_required', 'the user must log in')
    : { kind: 'sign-in', request, reason };

/** @throws the error itself if the client or its redirect URI was removed meanwhile */
function redirectFailure(request: ValidatedRequest, error: unknown): Step {
  if (!(error instanceof ApiError) || /^invalid_(client_id|redirect_uri)$/.test(error.oauthError ?? '')) throw error;
  const fallback = error.isPassing ? 'temporarily_unavailable' : 'server_error';
  return reject(request, error.oauthError ?? fallback, error.message);
}

/** The first step. @throws unless the server accepts the client and its redirect URI */
export async function start(sent: AuthorizationRequest): Promise<Step> {
  const checked = await askProvider(sent, 'application', { session: 'none', query: { check_request: true } });
  const request = { ...sent, redirectUri: new URL(checked.redirect_uri ?? '') };
  if (request.redirectUri.protocol === 'javascript:') throw new Error('redirect_uri must not be a script');
  if (checked.error) return reject(request, checked.error, checked.error_description ?? '');
  return resumeSession(request).catch((error: unknown) => redirectFailure(request, error));
}

async function resumeSession(request: ValidatedRequest): Promise<Step> {
  if (sessionHalf() === '' || isEnding() || request.maxAge === 0) return needLogin(request);
  if (signInNamespace() !== request.namespace) return needLogin(request, 'You are signed in to another namespace.');
  const mustConfirm = request.prompts.includes('consent') || request.prompts.includes('select_account');
  // A lookup spends one use of the token, so it is made only when needed.
  if (!mustConfirm && request.idTokenHint === '') return authorize(request, false);
  const session = await readSession(AbortSignal.timeout(TIMEOUT_MS));
  if (!session || !matchesHint(request, session.entity_id)) return needLogin(request);
  const account = session.client_name || session.display_name;
  return mustConfirm ? { kind: 'confirm', request, account } : authorize(request, false);
}

export const afterLogin = async (request: ValidatedRequest): Promise<Step> =>
  request.prompts.includes('consent') ? { kind: 'confirm', request } : authorize(request, true);

/** Asks for the authorization code. @param isNewLogin the user has signed in on this page */
export function authorize(request: ValidatedRequest, isNewLogin: boolean): Promise<Step> {
  // A token that was created since the request arrived satisfies any max_age, even 0. An older, pasted one does not.
  const elapsed = isNewLogin ? Math.ceil((nowMs() - request.receivedMs) / 1000) + LATENCY_SECONDS : 0;
  return askProvider(request, 'authorize', {
    query: request.maxAge === undefined ? {} : { max_age: Math.max(request.maxAge, elapsed) },
    // The page cannot wait for an approval, so it must not file a request for one.
    isBackground: true,
  })
    .then((fields) => redirect(request, fields))
    .catch((error: unknown) => afterDenial(request, isNewLogin, error))
    .catch((error: unknown) => redirectFailure(request, error));
}

/** Offers a login where one can help. @throws errors that are not about the user */
async function afterDenial(request: ValidatedRequest, isNewLogin: boolean, error: unknown): Promise<Step> {
  if (!(error instanceof ApiError)) throw error;
  if (error.oauthError === 'max_age_violation')
    return isNewLogin ? reject(request, 'login_required', error.message) : needLogin(request);
  const isDenied = error.status === 403 || error instanceof SessionEnded;
  if (!isDenied && error.oauthError !== 'access_denied') throw error;
  const session = isSessionUnusable() ? null : await readSession(AbortSignal.timeout(TIMEOUT_MS));
  // If the server does not know a session that has just begun, the browser or a proxy may have dropped its cookie.
  if (!session && isNewLogin && isDenied) switchToSessionless();
  if (isSessionUnusable()) return needLogin(request, 'Sign in once more.');
  if (!session && !isNewLogin) return needLogin(request);
  if (session?.accessor && (session.entity_id === '' || signInNamespace() !== request.namespace))
    return needLogin(request, 'Your token has no entity in this namespace, so it does not identify you.');
  return reject(request, 'access_denied', error.message);
}

/** Revokes a token that no session keeps before the page is left. One that cannot be revoked expires by itself. */
export async function finishStep(next: Step | Promise<Step>): Promise<Step> {
  const step = await next;
  if (step.kind === 'redirect' && hasOwnToken())
    await callText('POST', 'auth/token/revoke-self', { session: 'end' }).catch(reportError);
  return step;
}
