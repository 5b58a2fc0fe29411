import { parseUrl } from './parse-url.ts';

const LOOPBACK: readonly string[] = ['localhost', '127.0.0.1', '[::1]'];

/**
 * Whether a client may have its users sent there. Programs on the user's own machine listen on any port (RFC 8252,
 * section 7.3); all else has to be the same text.
 */
export function isAllowedRedirect(uri: string, allowed: readonly string[]): boolean {
  if (allowed.includes(uri)) return true;
  const wanted = withoutPort(uri);
  return wanted !== undefined && allowed.some((each) => withoutPort(each) === wanted);
}

/** Undefined for what is no address on the user's own machine. */
function withoutPort(uri: string): string | undefined {
  const url = parseUrl(uri);
  if (!url || !LOOPBACK.includes(url.hostname)) return undefined;
  url.port = '';
  return url.href;
}
