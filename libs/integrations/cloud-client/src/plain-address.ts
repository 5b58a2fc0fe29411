import { isLocalHost, parseUrl } from '@coffer/kernel';

/** Whether what is sent to a URL can be read on the way. */
export const isPlainAddress = (address: string): boolean =>
  address.startsWith('http:') && !isLocalHost(parseUrl(address)?.hostname ?? '');
