import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { Refusal } from './refusal.ts';

const LOOPBACK = /^(127\.|::1$|::ffff:127\.)/;

/**
 * A page of a browser on this machine can have its own name lead here, and ask with the token of the agent. The browser
 * tells that name in `Host`.
 *
 * @param address of the listener: its name is good, too
 * @throws Refusal
 */
export function refuseForeignHost({ headers, socket }: IncomingMessage, address: string): void {
  if (!LOOPBACK.test(socket.localAddress ?? '')) return;
  const host = nameIn(headers.host ?? 'localhost');
  if (isIP(host) === 0 && host !== 'localhost' && !host.endsWith('.localhost') && host !== nameIn(address))
    throw new Refusal(421, 'Host: expected localhost or an IP address');
}

const nameIn = (place: string): string =>
  place
    .toLowerCase()
    .replace(/:\d{1,5}$/, '')
    .replace(/^\[|\]$/g, '');
