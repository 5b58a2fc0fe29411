import { isActive } from './activity.ts';
import { ApiError } from './api-error.ts';
import { namespace } from './namespace.ts';
import { tellRefusal } from './refusals.ts';
import { keepHalf, sessionHalf } from './session-half.ts';

export interface CallOptions {
  readonly body?: unknown;
  /** JSON that goes out as it is. */
  readonly text?: string;
  /** A file that goes out as it is, piece by piece. */
  readonly file?: Blob;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  readonly signal?: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
  /** Where the request goes, if not to the namespace of this tab. */
  readonly namespace?: string;
  /** What the request is for the session; left out, as the person is at the page or not. */
  readonly session?: 'begin' | 'try' | 'end';
  /** The path responds with a wrapping token. From any other path, one means that a control group holds the request. */
  readonly isWrapped?: boolean;
}

/** `fetch` takes a header's value as one character per byte. */
const utf8Bytes = (text: string): string => String.fromCharCode(...new TextEncoder().encode(text));

/** The headers by which the server knows this browser's session, and what the request is for it. */
export const sessionHeaders = (
  session?: CallOptions['session'],
  path = namespace(),
): Readonly<Record<string, string>> => ({
  'x-coffer-session': session ?? (isActive() ? 'active' : 'idle'),
  'x-coffer-place': location.origin,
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
  const { body, text, file, query, signal, headers, session } = options;
  const parameters = query
    ? `?${new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)])).toString()}`
    : '';
  const content = file ?? text ?? (body === undefined ? undefined : JSON.stringify(body));
  let answer: Response;
  let answered: string;
  try {
    answer = await fetch(`/ui/v1/${encodePath(path)}${parameters}`, {
      method,
      headers: {
        ...sessionHeaders(session, options.namespace),
        ...(method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}),
        ...headers,
      },
      cache: 'no-store',
      ...(content === undefined ? {} : { body: content }),
      ...(signal ? { signal } : {}),
    });
    const half = answer.headers.get('x-coffer-half');
    if (half !== null) keepHalf(half);
    answered = await answer.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new ApiError(0, 'no response');
  }
  if (!answer.ok) throw failureOf(answer.status, answered, answer.statusText);
  if (options.isWrapped !== true && hasWrapInfo(answered))
    throw new ApiError(202, 'The request requires approval. Send it with the CLI, which returns the token to unwrap');
  return answered;
}

/** Most responses are parsed once only, by their caller. */
const hasWrapInfo = (text: string): boolean =>
  /^\{.*"wrap_info":\s*\{/s.test(text) && Boolean((JSON.parse(text) as { readonly wrap_info?: unknown }).wrap_info);

/** What an answer says that is a refusal; others hear of it, too. */
export function failureOf(status: number, text: string, statusText: string): ApiError {
  if (status === 403) tellRefusal();
  return new ApiError(status, errorsOf(text) || statusText);
}

function errorsOf(text: string): string {
  try {
    const { errors } = JSON.parse(text) as { errors?: readonly string[] };
    return errors?.join('; ') ?? '';
  } catch {
    return '';
  }
}
