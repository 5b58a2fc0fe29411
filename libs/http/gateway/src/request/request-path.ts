import { NOT_IN_PATHS, badRequest } from '@coffer/sdk';

/** What a URL asks for. */
export interface ParsedTarget {
  /** Decoded once, without the leading `/v1/` or `/.well-known/`. */
  readonly path: string;
  readonly query: URLSearchParams | undefined;
  /** The client should ask there instead, as Go's ServeMux answers: `/v1/sys/` for `/v1/sys`, one slash for two. */
  readonly redirect?: string;
}

/** Mounts may claim folders below it (RFC 8615). */
export const WELL_KNOWN = '/.well-known/';

/** Each takes time to take apart, and no path has near as many. */
const PARAMETERS_MAX = 256;

/**
 * Whether a target is of the API. `//v1/…` is, too: an address that ends with a slash makes such targets. No others
 * with doubled slashes are sent on: `//\host` would lead a browser there.
 */
export function isApiTarget(target: string): boolean {
  return (
    target.startsWith('/v1/') || target.startsWith(WELL_KNOWN) || (target.startsWith('//') && /^\/+v1\//.test(target))
  );
}

const SAFE = /^[A-Za-z0-9/_.~:@$&'()+,;=!*-]*$/;

/**
 * Splits and decodes the target of a request below `/v1/`, once; policy and router see this very text.
 *
 * @throws RequestError `bad-request` for too many query parameters, `.` and `..` segments, empty segments, control
 * characters, NUL and invalid UTF-8
 */
export function parseTarget(target: string): ParsedTarget {
  const mark = target.indexOf('?');
  const whole = mark === -1 ? target : target.slice(0, mark);
  const query = mark === -1 || mark === target.length - 1 ? undefined : queryOf(target.slice(mark + 1));
  if (whole.includes('//') || whole === '/v1/sys') {
    const single = whole === '/v1/sys' ? '/v1/sys/' : whole.replaceAll(/\/{2,}/g, '/');
    return { path: '', query, redirect: `${single}${mark === -1 ? '' : target.slice(mark)}` };
  }
  const raw = whole.slice(whole.indexOf('/', 1) + 1);
  const path = SAFE.test(raw) ? raw : decode(raw);
  if (path.includes('//') || path.startsWith('/')) throw badRequest('path cannot have empty segments');
  if (path.includes('.') && /(^|\/)\.{1,2}(\/|$)/.test(path))
    throw badRequest("path cannot have the segments '.' or '..'");
  return { path, query };
}

function queryOf(text: string): URLSearchParams {
  let parameters = 1;
  for (let at = text.indexOf('&'); at !== -1; at = text.indexOf('&', at + 1))
    if (++parameters > PARAMETERS_MAX) throw badRequest(`more than ${String(PARAMETERS_MAX)} query parameters`);
  return new URLSearchParams(text);
}

function decode(raw: string): string {
  let path: string;
  try {
    path = decodeURIComponent(raw);
  } catch (error) {
    if (error instanceof URIError) throw badRequest('path is not valid percent-encoded UTF-8');
    throw error;
  }
  if (NOT_IN_PATHS.test(path)) throw badRequest('path cannot contain non-printable characters');
  return path;
}
