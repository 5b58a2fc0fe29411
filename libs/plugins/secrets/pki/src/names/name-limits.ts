import { field, invalidField } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { addressBytes, extensions } from '@coffer/x509';
import { isHostName } from './name-forms.ts';

const names = (description: string) => field.commaStrings(description, { default: [], spelling: 'host' });

/** Which names an authority may certify. Clients see to it. */
export const nameLimitFields = {
  permitted_dns_domains: names('Name constraint: permitted DNS domains; any if empty.'),
  excluded_dns_domains: names('Name constraint: excluded DNS domains.'),
  permitted_ip_ranges: names('Name constraint: permitted IP ranges in CIDR notation; any if empty.'),
  excluded_ip_ranges: names('Name constraint: excluded IP ranges in CIDR notation.'),
  permitted_email_addresses: names('Name constraint: permitted email addresses or domains; any if empty.'),
  excluded_email_addresses: names('Name constraint: excluded email addresses or domains.'),
  permitted_uri_domains: names('Name constraint: permitted URI domains; any if empty.'),
  excluded_uri_domains: names('Name constraint: excluded URI domains.'),
};

/** Address and mask. @throws RequestError */
function rangeOf(text: string, sentIn: string): Uint8Array {
  const [, host = '', bits] = /^([^/%]+)\/(\d{1,3})$/.exec(text) ?? [];
  const address = addressBytes(host);
  if (!address || Number(bits) > address.length * 8)
    throw invalidField(sentIn, `expected CIDR blocks such as 10.0.0.0/8, got ${text}`);
  const mask = address.map((_, at) => 0xff00 >> Math.min(8, Math.max(0, Number(bits) - at * 8)));
  return Buffer.concat([address.map((byte, at) => byte & (mask[at] ?? 0)), mask]);
}

/** A domain, or with a dot in front all below it (RFC 5280, section 4.2.1.10). */
const isDomain = (text: string): boolean => isHostName(text.replace(/^\./, '')) && !/\*|\.$/.test(text);

/** `https://example.com` in place of a domain. It matches no URI, but Vault accepts it and configurations have it. */
const SCHEME = /^[a-z][a-z0-9+.-]*:\/\//i;

/**
 * Clients compare limits letter by letter: `*.example.com` or `example.com.` would exclude nothing. A permitted
 * wildcard permits that very name, and so does no harm.
 */
const FORMS = {
  dns_domains: {
    fits: (text: string, kind: Kind) => isDomain(kind === 'permitted' ? text.replace(/^\*\./, '') : text),
    words: 'domains such as example.com or .example.com',
  },
  email_addresses: {
    fits: (text: string) => isDomain(text.replace(/^[\w.!#$%&'+/=?^`{|}~-]+@(?!\.)/, '')),
    words: 'email addresses, or domains such as example.com or .example.com',
  },
  uri_domains: {
    fits: (text: string) => isDomain(text.replace(SCHEME, '')),
    words: 'domains such as example.com or .example.com',
  },
};

type Kind = 'permitted' | 'excluded';

/** @throws RequestError */
function checked(sent: FieldValues<typeof nameLimitFields>, kind: Kind, what: keyof typeof FORMS): readonly string[] {
  const texts = sent[`${kind}_${what}`];
  const odd = texts.find((text) => !FORMS[what].fits(text, kind));
  if (odd !== undefined) throw invalidField(`${kind}_${what}`, `expected ASCII ${FORMS[what].words}, got ${odd}`);
  return texts;
}

/** @returns no extension where nothing is limited. @throws RequestError */
export function nameLimits(
  sent: FieldValues<typeof nameLimitFields>,
  warn: (text: string) => void,
): readonly Uint8Array[] {
  for (const name of ['permitted_uri_domains', 'excluded_uri_domains'] as const) {
    const url = sent[name].find((text) => SCHEME.test(text));
    if (url !== undefined)
      warn(`${name}: ${url} matches no URI, as clients compare the host only: leave out the scheme`);
  }
  const subtrees = (kind: Kind) => ({
    dnsNames: checked(sent, kind, 'dns_domains'),
    addresses: sent[`${kind}_ip_ranges`].map((text) => rangeOf(text, `${kind}_ip_ranges`)),
    emails: checked(sent, kind, 'email_addresses'),
    uris: checked(sent, kind, 'uri_domains'),
  });
  const written = extensions.nameConstraints(subtrees('permitted'), subtrees('excluded'));
  return written ? [written] : [];
}
