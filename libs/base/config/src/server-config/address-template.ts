import { TemplateError, renderSockaddr } from '@coffer/go-template';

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

/** `cluster_addr` as a URL. It needs no scheme, since the cluster port always has TLS. @throws as `renderAddress` */
export function renderClusterUrl(text: string, reject: (reason: string) => Error): string {
  const address = renderAddress(text, reject);
  return address.includes('://') ? address : `https://${address}`;
}
