/** What stands before the path, in schemes whose hosts are names. Parsers skip blanks and more slashes. */
const AUTHORITY = /^[\0- ]*(?:https?|wss?|ftp|file):[/\\]*([^/\\?#]*)/i;
/** Parsers leave these out, wherever they stand. */
const LEFT_OUT = /[\t\n\r]/g;
/** Characters of a host with its port. No name has more than 253 (RFC 1035, section 2.3.4). */
const HOST_LENGTH_MAX = 300;

/**
 * As `URL.parse`, in linear time. That one puts the letters of a host into a normal form and into Punycode, which both
 * take quadratic time: a tenth of a second for 16 KB.
 *
 * @returns undefined for what is no URL, or has a longer host than there is
 */
export function parseUrl(text: string): URL | undefined {
  const [, authority = ''] = AUTHORITY.exec(text.replaceAll(LEFT_OUT, '')) ?? [];
  if (authority.length - authority.lastIndexOf('@') - 1 > HOST_LENGTH_MAX) return undefined;
  return URL.parse(text) ?? undefined;
}

/** Whether `parseUrl` reads it: then `new URL` does, too, and as fast. */
export const isUrl = (text: string): boolean => parseUrl(text) !== undefined;
