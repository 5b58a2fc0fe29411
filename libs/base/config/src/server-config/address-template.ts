import { TemplateError, renderSockaddr } from '@coffer/go-template';

const SCHEME = /^[a-z]+:\/\//i;

/**
 * An address with its go-sockaddr template rendered, as in `{{ GetPrivateIP }}:8200`.
 *
 * @param reject makes the error
 * @throws where the template is wrong, or finds no address or several: an empty host would mean all interfaces
 */
export function renderAddress(text: string, reject: (reason: string) => Error): string {
  if (!text.includes('{{')) return text;
  let address: string;
  try {
    address = renderSockaddr(text).trim();
  } catch (error) {
    throw error instanceof TemplateError ? reject(`invalid address template: ${error.message}`) : error;
  }
  if (/^(?:\w+:\/\/)?(?:\[\])?(?::\d+)?\/?$/.test(address))
    throw reject('the address template matches no address of this machine');
  if (/\s/.test(address)) throw reject(`the address template matches more than one address: ${address}`);
  return address;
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
