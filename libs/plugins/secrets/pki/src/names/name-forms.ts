import { domainToASCII, domainToUnicode } from 'node:url';
import { isUrl } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Certificate } from '@coffer/x509';

const LABEL = '[a-z0-9](?:[a-z0-9_-]{0,61}[a-z0-9])?';
const HOST = new RegExp(`^(?:\\*\\.)?(?:${LABEL}\\.)*${LABEL}\\.?$`, 'i');
/** RFC 1035, section 2.3.4. In characters. */
const LONGEST = 253;

/** Whether it is the name of a host in ASCII, also with * as its first part or a dot at its end. */
export const isHostName = (name: string): boolean => name.length <= LONGEST && HOST.test(name);

/** The same, also with a wildcard that is only a part of the first label, as in `web*.example.com`. */
export const isDnsName = (name: string): boolean => name !== '*' && isHostName(name.replace(/^([^.*]*)\*/, '$1x'));

/** A zero ends a name for programs in C, and a line break for others: before the domain that was judged. */
export const hasControls = (name: string): boolean => /\p{Cc}/u.test(name);

/** `toLowerCase` makes a `k` of the sign for Kelvin, and so another name. */
export const asciiLowerCase = (name: string): string => name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** The name of a host as certificates have it (RFC 5280, section 7.2). What has no such form stays as it is. */
export function asciiHost(name: string): string {
  // `domainToASCII` would end a name at a slash, and read percent signs.
  const isForeign = name.length <= LONGEST && /[^ -~]/.test(name) && /^[\w.*\u00a1-\uffff-]+$/.test(name);
  const ascii = isForeign ? domainToASCII(name) : '';
  // It also makes other letters of some, such as `p` of a wide one: policies have judged the name as it was sent.
  return ascii !== '' && domainToUnicode(ascii) === asciiLowerCase(name) ? ascii : name;
}

/**
 * Clients take `pay.example.com.` for the host `pay.example.com`, but OpenSSL does not hold that form against the
 * name constraints of a CA. So a CA with constraints in its chain does not sign such a name.
 *
 * @param chain the issuer and the CAs above it
 * @throws RequestError
 */
export function refuseEndDots(names: readonly string[], chain: readonly { readonly certificate: Certificate }[]): void {
  const dotted = names.find((name) => name.endsWith('.'));
  if (dotted !== undefined && chain.some(({ certificate }) => certificate.nameConstraints))
    throw badRequest(`${dotted}: a trailing dot is not allowed, because the issuer has name constraints`);
}

/** The characters of RFC 3986, section 2. `URL` takes more, and reads a backslash as a slash where others do not. */
const FOREIGN_TO_URIS = /[^\w.~:/?#[\]@!$&'()*+,;=%-]|%(?![0-9a-f]{2})/i;

/** A host with escapes, or a dot at its end: OpenSSL does not hold these against the limits of an authority. */
function hasDisguisedHost(uri: string): boolean {
  const authority = /^[^/?#]*\/\/([^/?#]*)/.exec(uri)?.[1] ?? '';
  return /%|\.(:|$)/.test(authority.slice(authority.lastIndexOf('@') + 1));
}

/** Neither a scheme nor an authority, such as `app.example.com`: Vault writes these into certificates, too. */
const isRelativePath = (text: string): boolean => /^[^:/][^:]*$/.test(text);

/** Whether all clients read it as the same URI. */
export const isUri = (text: string): boolean =>
  !FOREIGN_TO_URIS.test(text) && (isUrl(text) || isRelativePath(text)) && !hasDisguisedHost(text);
