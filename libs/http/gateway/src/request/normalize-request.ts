import type { IncomingMessage } from 'node:http';
import { collapseRepeatedHeaders } from '@coffer/kernel';

/** Not the URL parser, which would resolve the dot segments that `parseTarget` rejects. */
const ABSOLUTE_FORM = /^https?:\/\/(?:[^/?#@]*@)?([^/?#@\\]+)(?:\/|(?=\?)|$)/i;

/** A request target without its scheme and authority (RFC 9112, section 3.2.2). */
export const originForm = (target: string): string => target.replace(ABSOLUTE_FORM, '/');

/** Rewrites a request as proxies send it to the form that direct clients send. It runs before any routing. */
export function normalizeRequest(message: IncomingMessage): void {
  const { url = '', headers } = message;
  const authority = ABSOLUTE_FORM.exec(url)?.[1];
  if (authority !== undefined) {
    message.url = originForm(url);
    // A missing Host header remains an error.
    if (headers.host !== undefined) headers.host = authority;
  }
  collapseRepeatedHeaders(message);
}
