import { isIP } from 'node:net';
import { parseUrl } from '@coffer/kernel';
import { RequestError, badRequest, isOpenAddress } from '@coffer/sdk';

/**
 * Checks the field `url`. A private IP address is known at once, and so is `localhost` (RFC 6761, section 6.3). Other
 * names are looked up at each message.
 *
 * @param allowed blocks of private addresses at which the receiver may be
 * @param allowedBy the setting that has those blocks, for the error
 * @throws RequestError `bad-request`
 */
export function checkReceiverUrl(url: string, allowed: readonly string[], allowedBy: string): void {
  const parsed = parseUrl(url);
  if (!parsed || !['https:', 'http:'].includes(parsed.protocol))
    throw badRequest('url must start with https:// or http://', 'url');
  if (parsed.username !== '' || parsed.password !== '')
    throw badRequest('url cannot contain a username or password', 'url');

  const host = parsed.hostname.replace(/^\[|\]$/g, '');
  const addresses = /(^|\.)localhost\.?$/.test(host) ? ['127.0.0.1', '::1'] : [host];
  const isPrivate = addresses.every((address) => isIP(address) !== 0 && !isOpenAddress(address, allowed));
  if (!isPrivate) return;
  const reason = `${host} is a private address: expected a public one, or one within ${allowedBy}`;
  const detail = { type: 'private-address', host, field: 'url', reason } as const;
  throw new RequestError('bad-request', `url: ${reason}`, { detail });
}
