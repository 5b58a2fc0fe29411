/* Which requests change what the server stores. `call` reports each of them here, so that no screen has to. */
import { ApiError, Cancelled, detailOf } from './api-error.ts';
import { Observable } from './observable.ts';

/** POSTs that only ask or compute, by their path or its template. */
const READS = [
  /^sys\/internal\//,
  /^sys\/(?:capabilities-self|dependents|incidents\/report|leases\/lookup|policies\/trial\/.+|wrapping\/wrap)$/,
  /^sys\/control-group\/review(?:\/values)?$/,
  /^auth\/token\/lookup-accessor$/,
  /^\{transit\}\/(?:encrypt|decrypt|hmac|sign|verify)\//,
  /^\{totp\}\/code\//,
];

/** After these, reads would fail. The session's gate takes over. */
const SESSION_CHANGES = /^(?:auth\/token\/revoke-self|sys\/(?:init|unseal))$/;

/** Whether a request only previews a move or a removal. Other paths could store a field of that name. */
export const isDryRun = (path: string, body: unknown): boolean =>
  (body as { readonly dry_run?: unknown } | undefined)?.dry_run === true &&
  ['sys/secrets/move', 'sys/access/remove'].includes(path);

/** Whether a request outdates what the page shows. An unknown POST does. @param template the path, if it has none */
export const isWrite = (method: string, template: string): boolean =>
  method !== 'GET' &&
  !SESSION_CHANGES.test(template) &&
  !(method === 'POST' && READS.some((read) => read.test(template)));

/**
 * Gets a new object whenever what the page shows may be outdated.
 * `path` is what was written, without its namespace. It is undefined if anything may have changed.
 */
export const outdated = new Observable<{ readonly path?: string }>({});

let acknowledged = 0;

/** How many writes of this page the server has acknowledged. */
export const writeCount = (): number => acknowledged;

/** Reports a write that the server has acknowledged. Without a path, it may have changed anything. */
export function noteWrite(path?: string): void {
  acknowledged++;
  outdated.set(path === undefined ? {} : { path });
}

/** Whether a failed write may have been applied, or has met somebody else's change. */
export function showsOutdatedPage(error: unknown): boolean {
  if (!(error instanceof ApiError) || error instanceof Cancelled) return false;
  const isConflict = [404, 409, 412].includes(error.status) || detailOf(error, 'cas-mismatch') !== undefined;
  return isConflict || error.isUnknown || error.status === 500;
}

/** Reports a write once it has ended. @throws what `response` rejects with */
export async function trackWrite(path: string, response: Promise<Response>): Promise<Response> {
  try {
    const received = await response;
    // A proxy may respond with its own sign-in page and the status 200.
    if (received.headers.get('content-type')?.startsWith('text/html'))
      throw new ApiError(502, 'A proxy in front of the server responded with a web page');
    noteWrite(path);
    return received;
  } catch (error) {
    if (showsOutdatedPage(error)) outdated.set({ path });
    throw error;
  }
}

/** A read that generates credentials creates a lease, which makes it a write. @param text the response's body */
export const hasLease = (text: string): boolean =>
  /^\{.*"lease_id":\s*"[^"]/s.test(text) && Boolean((JSON.parse(text) as { readonly lease_id?: unknown }).lease_id);
