import type { ErrorDetail } from '@coffer/api-types';
import { isActive } from './activity.ts';
import { ApiError } from './api-error.ts';
import { confirmConsequence, objectOf } from './consequences.ts';
import { headerWarnings } from './header-warnings.ts';
import { reasonHeader, sendAuthorized } from './held-requests.ts';
import { namespace, signInNamespace } from './namespace.ts';
import { forgetRequest } from './own-requests.ts';
import type { OwnRequest } from './own-requests.ts';
import { etagOf } from './preconditions.ts';
import { noteStart } from './repeated-input.ts';
import { END_HEADER, forgetEndReason, recordEnd, whileSignedIn } from './session-end.ts';
import { keepHalf, sessionHalf } from './session-half.ts';
import { fetchApi } from './sessionless.ts';
import { noteSiteWarnings, showWarnings } from './site-warnings.ts';
import { utf8Bytes, withStepUp } from './step-up.ts';
import { hasLease, isDryRun, isWrite, noteWrite, trackWrite } from './writes.ts';

export interface CallOptions {
  readonly body?: unknown;
  /** JSON that goes out as it is. */
  readonly text?: string;
  /** A file that goes out as it is, piece by piece. */
  readonly file?: Blob;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  readonly signal?: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
  /** The user has given it already, so a request for approval does not ask for one. */
  readonly reason?: string;
  /** Where the request goes, if not to the namespace of this tab. */
  readonly namespace?: string;
  /** What the request is for the session; left out, as the person is at the page or not. */
  readonly session?: 'begin' | 'try' | 'end' | 'none';
  /** The path responds with a wrapping token. From any other path, one means that a control group holds the request. */
  readonly isWrapped?: boolean;
  /** The path with placeholders for names. */
  readonly template?: string;
  /** The page sends it by itself, so it opens no dialog. By default, if it has a `signal`, as queries do. */
  readonly isBackground?: boolean;
  /** A read for display only: if it took an approval or an MFA code, the page may reuse its response for a while. */
  readonly isReusable?: boolean;
  /** The caller has shown what the request affects. Its warnings appear only if one has a code, such as a site's. */
  readonly reportsWarnings?: boolean;
  /** Gets the ETag of a successful read. */
  readonly onEtag?: (etag: string | undefined) => void;
}

/** The headers by which the server knows this browser's session, and what the request is for it. */
export const sessionHeaders = (
  session?: CallOptions['session'],
  path = namespace(),
): Readonly<Record<string, string>> => ({
  'x-coffer-session': session ?? (isActive() ? 'active' : 'idle'),
  'x-coffer-place': location.origin,
  'x-coffer-details': 'true',
  'x-coffer-half': sessionHalf(),
  ...(path === '' ? {} : { 'x-vault-namespace': utf8Bytes(path) }),
});

type Method = 'GET' | 'POST' | 'PATCH' | 'DELETE';

/** A path of the API in an address: each part encoded, and slashes as they are. */
export const encodePath = (path: string): string => path.split('/').map(encodeURIComponent).join('/');

/**
 * Asks the API by the session of this browser.
 *
 * @param path without `/v1/`, not encoded
 * @throws ApiError
 */
export async function callText(method: Method, path: string, options: CallOptions = {}): Promise<string> {
  const response = await call(method, path, options);
  const text = await overNetwork(response.text(), options.signal);
  options.onEtag?.(etagOf(response));
  if (!isBackgroundCall(options) && !options.session) {
    const isGenerated = method === 'GET' && hasLease(text);
    if (isGenerated) noteWrite(path);
    if (isGenerated || method !== 'GET') noteSiteWarnings(text);
  }
  // A response that is wrapped unasked has no data, and must not pass for a success.
  if (options.isWrapped !== true && hasWrapInfo(text))
    throw new ApiError(202, 'The request requires approval. Send it with the CLI, which returns the token to unwrap');
  return text;
}

const isBackgroundCall = ({ signal, isBackground }: CallOptions): boolean => isBackground ?? signal !== undefined;

const OPERATIONS = { GET: 'read', POST: 'update', PATCH: 'patch', DELETE: 'delete' } as const;

/** Sends a request, with the confirmation, approval and MFA that it needs. @throws ApiError unless it succeeds */
export async function call(method: Method, path: string, options: CallOptions): Promise<Response> {
  const { body, text, file, query, session, template = path } = options;
  const isBackground = isBackgroundCall(options);
  if (!isBackground) noteStart();
  const parameters = query
    ? `?${new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)])).toString()}`
    : '';
  // A browser resolves these segments, and would send the request to another path.
  if (/(?:^|\/)\.\.?(?:\/|$)/.test(path)) throw new ApiError(400, `No segment of a path may be "." or "..": ${path}`);
  const url = encodePath(path) + parameters;
  const content = file ?? text ?? (body === undefined ? undefined : JSON.stringify(body));
  if (session) return sendOnce(method, url, content, options);
  const target = options.namespace ?? namespace();
  const operation = query?.list ? 'list' : query?.scan ? 'scan' : OPERATIONS[method];
  const subject = `${operation} ${target && `${target}/`}${path}`;
  const isPreview = isDryRun(path, body);
  if (!isPreview) await confirmConsequence(`${method} ${template}`, subject, objectOf(path, body));
  const response = sendAuthorized({
    key: JSON.stringify([method, target, url, content, options.headers, ...(options.reason ? [options.reason] : [])]),
    reason: options.reason,
    resource: JSON.stringify([target, url]),
    subject,
    isRead: method === 'GET',
    hasBody: content !== undefined || options.headers !== undefined,
    isBackground,
    isReusable: options.isReusable ?? isBackground,
    send: (headers) =>
      whileSignedIn(path, isBackground, () =>
        sendOnce(method, url, content, { ...options, namespace: target, headers: { ...options.headers, ...headers } }),
      ),
    runApproved,
  }).catch((error: unknown) => {
    if (error instanceof ApiError && target === namespace()) error.request = { path, operation };
    throw error;
  });
  return !isBackground && !isPreview && isWrite(method, template) ? trackWrite(path, response) : response;
}

/** @returns the response of the request that was held @throws ApiError */
export async function runApproved(
  { accessor, subject }: Pick<OwnRequest, 'accessor' | 'subject'>,
  resend?: true,
): Promise<Response> {
  const response = await withStepUp(subject, (headers) =>
    sendOnce('POST', 'sys/control-group/run', JSON.stringify({ accessor, resend }), {
      headers,
      namespace: signInNamespace(),
    }),
  );
  forgetRequest(accessor);
  return response;
}

async function sendOnce(
  method: Method,
  url: string,
  body: Blob | string | undefined,
  options: CallOptions,
): Promise<Response> {
  const { signal, headers, session } = options;
  const sentHalf = sessionHalf();
  const sent = fetchApi(url, {
    method,
    headers: {
      ...sessionHeaders(session, options.namespace),
      ...(method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}),
      ...(options.reason && reasonHeader(options.reason)),
      ...headers,
    },
    cache: 'no-store',
    ...(body === undefined ? {} : { body }),
    ...(signal ? { signal } : {}),
  });
  const response = await overNetwork(sent, signal);
  const half = response.headers.get('x-coffer-half');
  if (half !== null) {
    keepHalf(half);
    forgetEndReason();
  }
  const end = response.headers.get(END_HEADER);
  if (end !== null) throw recordEnd(sentHalf, end);
  const areWarningsKnown = options.reportsWarnings === true && !response.headers.has('x-coffer-codes');
  if (method !== 'GET' && !areWarningsKnown) showWarnings(headerWarnings(response.headers.get('x-coffer-warning')));
  if (response.ok) return response;
  const text = await overNetwork(response.text(), signal);
  // Screens take the status 404 for a missing object, about which a proxy knows nothing.
  if (response.status === 404 && !isFromServer(method, text))
    throw new ApiError(502, 'A proxy in front of the server responded with 404. Check its routes');
  const failure = failureOf(response.status, text, response.statusText);
  failure.etag = etagOf(response);
  throw failure;
}

const overNetwork = <T>(transfer: Promise<T>, signal: AbortSignal | undefined): Promise<T> =>
  transfer.catch((error: unknown) => {
    throw signal?.aborted ? error : new ApiError(0, 'no response');
  });

/** Most responses are parsed once only, by their caller. */
const hasWrapInfo = (text: string): boolean =>
  /^\{.*"wrap_info":\s*\{/s.test(text) && Boolean((JSON.parse(text) as { readonly wrap_info?: unknown }).wrap_info);

/** Returns the error that a failed response describes. */
export function failureOf(status: number, text: string, statusText: string): ApiError {
  const { errors, details, data, error, error_description } = errorBodyOf(text) ?? {};
  const failure = new ApiError(status, errors?.join('; ') || error_description || statusText, details, data);
  failure.oauthError = error;
  return failure;
}

interface ErrorBody {
  readonly error?: string;
  readonly error_description?: string;
  readonly data?: unknown;
  readonly errors?: readonly string[];
  readonly details?: readonly ErrorDetail[];
}

/** Whether an error's body has the API's form. As in Vault, a PATCH of something missing gets no body. */
function isFromServer(method: Method, text: string): boolean {
  const body = errorBodyOf(text);
  return body ? Array.isArray(body.errors) || body.data !== undefined : method === 'PATCH' && text === '';
}

/** Null for a body that is not JSON, such as a proxy's error page. */
function errorBodyOf(text: string): ErrorBody | null {
  try {
    return JSON.parse(text) as ErrorBody | null;
  } catch {
    return null;
  }
}
