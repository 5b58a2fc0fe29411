import { isIPv6 } from 'node:net';
import { TemplateError, renderSockaddr } from '@coffer/go-template';

const SCHEME = /^[a-z]+:\/\//i;

/**
 * An address with its go-sockaddr template rendered, as in `{{ GetPrivateIP }}:8200`.
 *
 * @param reject makes the error
 * @throws where the template is wrong, or finds no address or several: an empty host would mean all interfaces
 */
export function renderAddress(text: string, reject: (reason: string) => Error): string {
  if (!text.includes('{{')) return withBrackets(text);
  let address: string;
  try {
    address = renderSockaddr(text).trim();
  } catch (error) {
    throw error instanceof TemplateError ? reject(`invalid address template: ${error.message}`) : error;
  }
  if (/^(?:\w+:\/\/)?(?:\[\])?(?::\d+)?\/?$/.test(address))
    throw reject('the address template matches no address of this machine');
  if (/\s/.test(address)) throw reject(`the address template matches more than one address: ${address}`);
  return withBrackets(address);
}

/**
 * Puts an IPv6 host in brackets: `http://$(POD_IP):8200` must work for both address families, so it cannot have them.
 * The last group is the port if the rest is an address.
 */
function withBrackets(address: string): string {
  return address.replace(/^([a-z]+:\/\/|)([^/]*)/i, (whole, scheme: string, authority: string) => {
    const [, host = '', port = ''] = /^(.*)(:\d+)$/.exec(authority) ?? [];
    if (isIPv6(host)) return `${scheme}[${host}]${port}`;
    return isIPv6(authority) ? `${scheme}[${authority}]` : whole;
  });
}

/** The cluster port always has TLS and has no paths, so only host and port count. @throws as `renderAddress` */
export function renderClusterUrl(text: string, reject: (reason: string) => Error): string {
  return `https://${renderAddress(text, reject).replace(SCHEME, '').replace(/\/.*/, '')}`;
}

/** An address as a URL with a lower-case scheme and no trailing slash. */
export function withScheme(address: string, defaultScheme: 'http' | 'https'): string {
  const scheme = SCHEME.exec(address)?.[0].toLowerCase() ?? `${defaultScheme}://`;
  return scheme + address.replace(SCHEME, '').replace(/\/+$/, '');
}
