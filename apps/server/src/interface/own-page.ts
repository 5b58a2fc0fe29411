import type { IncomingHttpHeaders } from 'node:http';
import { isUrl, parseUrl } from '@coffer/kernel';

/**
 * Says what a request of the interface is for the session. Pages of others cannot send it: a browser would ask first,
 * and is told nothing.
 *
 * `begin`: a login; `try`: a login that nobody stays signed in by; `active`: a person did something; `idle`: the page
 * asks by itself; `end`: the session is over; `none`: the request has its own token, as that of a one-time link.
 */
export const SESSION_HEADER = 'x-coffer-session';
const WAYS: ReadonlySet<unknown> = new Set(['begin', 'try', 'active', 'idle', 'end', 'none']);

/** Replaces `active` where a login's cookie is renewed. A page cannot send it. */
export const EXTEND = 'extend';

/** Where the browser got the page, as `location.origin`. A request that reads has no `Origin` to tell it. */
export const PLACE_HEADER = 'x-coffer-place';

/**
 * The half of a session's secret that is not in its cookie. Browsers send a cookie to all ports of a host; this half
 * lies where only pages of the same origin read it.
 */
export const HALF_HEADER = 'x-coffer-half';

/** A response header: the request's session is over, and why. The page then sends no more requests with it. */
export const END_HEADER = 'x-coffer-session-end';

/**
 * `expired`: the session was idle, too old or locked, or its cookie does not open; `revoked`: its token is revoked or
 * has expired; `disabled`: its entity is disabled or deleted; `address`: its token is bound to other addresses.
 */
export type SessionEnd = 'expired' | 'revoked' | 'disabled' | 'address';

/** The origin of a page as its browser sees it, also through something in front of the server. */
export interface PagePlace {
  readonly isOverTls: boolean;
  /** '' for the usual one. */
  readonly port: string;
}

export function placeOf({ [PLACE_HEADER]: origin }: Readonly<Record<string, unknown>>): PagePlace {
  const { protocol, port } = (typeof origin === 'string' ? parseUrl(origin) : undefined) ?? { port: '' };
  return { isOverTls: protocol === 'https:', port };
}

/** Why a request is none of our own page's; undefined where it is one. */
export function refusalOf(headers: IncomingHttpHeaders): string | undefined {
  if (!WAYS.has(headers[SESSION_HEADER])) return `${SESSION_HEADER}: expected begin, try, active, idle, end or none`;
  const site = headers['sec-fetch-site'];
  if (site !== undefined)
    return site === 'same-origin' ? undefined : 'cross-origin requests to this endpoint are not allowed';
  const { origin, host } = headers;
  // Browsers tell the site over TLS only, and the origin of what writes.
  const isOwn = origin === undefined || (isUrl(origin) && new URL(origin).host === host);
  return isOwn ? undefined : 'cross-origin requests to this endpoint are not allowed';
}
