import { ApiError } from './api-error.ts';
import { call, encodePath, failureOf, sessionHeaders } from './call.ts';
import { headerWarnings } from './header-warnings.ts';
import { END_HEADER, recordEnd, whileSignedIn } from './session-end.ts';
import { sessionHalf } from './session-half.ts';
import { withStepUp } from './step-up.ts';

interface TransferOptions {
  readonly signal: AbortSignal;
  /** Is told how many bytes have come or gone so far. */
  readonly progress: (bytes: number) => void;
}

interface UploadOptions extends TransferOptions {
  readonly query: Readonly<Record<string, string>>;
}

/** The response to an upload. */
export interface Uploaded {
  readonly data: unknown;
  readonly warnings: readonly string[];
}

/** An answer that may be large. The browser keeps it on its disk. @throws ApiError; the signal's reason */
export async function receive(
  path: string,
  { signal, progress }: TransferOptions,
): Promise<{ readonly file: Blob; readonly warning: string | null }> {
  try {
    const answer = await call('GET', path, { signal, isBackground: false });
    if (!answer.body) throw failureOf(answer.status, await answer.text(), answer.statusText);
    let bytes = 0;
    const counting = new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, rest) {
        bytes += piece.length;
        progress(bytes);
        rest.enqueue(piece);
      },
    });
    const file = await new Response(answer.body.pipeThrough(counting)).blob();
    return { file, warning: headerWarnings(answer.headers.get('x-coffer-warning')).join(' ') || null };
  } catch (error) {
    if (signal.aborted || error instanceof ApiError) throw error;
    throw new ApiError(0, 'no response');
  }
}

/**
 * Sends a file as it is. By the older way to ask, since `fetch` does not say how much has gone.
 *
 * @throws ApiError; the signal's reason
 */
export const send = (path: string, file: Blob, options: UploadOptions): Promise<Uploaded> =>
  withStepUp(`update ${path}`, (headers) =>
    whileSignedIn(path, false, () => upload(path, file, { ...sessionHeaders(), ...headers }, options)),
  );

function upload(
  path: string,
  file: Blob,
  headers: Readonly<Record<string, string>>,
  { signal, progress, query }: UploadOptions,
): Promise<Uploaded> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const sentHalf = sessionHalf();
    const search = new URLSearchParams(query).toString();
    request.open('POST', `/ui/v1/${encodePath(path)}${search && `?${search}`}`);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.setRequestHeader('content-type', 'application/octet-stream');
    request.upload.onprogress = ({ loaded }) => progress(loaded);
    request.onload = () => {
      const end = request.getResponseHeader(END_HEADER);
      if (end !== null) reject(recordEnd(sentHalf, end));
      else if (request.status < 300) resolve(responseOf(request));
      else reject(failureOf(request.status, request.responseText, request.statusText));
    };
    request.onerror = () => reject(new ApiError(0, 'no response'));
    request.onabort = () => reject(signal.reason as Error);
    signal.addEventListener('abort', () => request.abort(), { once: true });
    request.send(file);
  });
}

function responseOf(request: XMLHttpRequest): Uploaded {
  const isJson = request.status === 200 && request.getResponseHeader('content-type')?.includes('json');
  const body = (isJson ? JSON.parse(request.responseText) : {}) as { data?: unknown; warnings?: string[] | null };
  const warnings = [headerWarnings(request.getResponseHeader('x-coffer-warning')), body.warnings ?? []].flat();
  return { data: body.data, warnings };
}
