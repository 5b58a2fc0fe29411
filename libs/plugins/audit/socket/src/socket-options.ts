import { parseDurationSeconds } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';

/** Longest wait for a receiver, in seconds. */
const TIMEOUT_SECONDS_MAX = 60;

/** Where the lines go. */
export type Receiver =
  | { readonly type: 'tcp' | 'udp'; readonly host: string; readonly port: number }
  | { readonly type: 'unix'; readonly path: string };

export interface SocketOptions {
  readonly receiver: Receiver;
  /** How long a receiver may take nothing, in milliseconds. */
  readonly timeoutMs: number;
}

/** @throws RequestError */
export function parseSocketOptions(options: Readonly<Record<string, string>>): SocketOptions {
  const { address = '', socket_type: type = 'tcp', write_timeout: timeout = '2s' } = options;
  if (address === '') throw badRequest('address is required');
  return { receiver: parseReceiver(type, address), timeoutMs: parseTimeout(timeout) };
}

function parseReceiver(type: string, address: string): Receiver {
  if (type === 'unix') {
    if (!address.startsWith('/') || address.includes('\0'))
      throw badRequest('address must be the absolute path of a socket where socket_type is "unix"');
    return { type, path: address };
  }
  if (type !== 'tcp' && type !== 'udp')
    throw badRequest(`unknown socket_type "${type}": expected "tcp", "udp" or "unix"`);
  const [, inBrackets, plain, digits] = /^(?:\[([\da-fA-F:.]+)\]|([\w.-]+)):(\d{1,5})$/.exec(address) ?? [];
  const host = inBrackets ?? plain;
  const port = Number(digits);
  if (host === undefined || port === 0 || port > 65_535)
    throw badRequest(`address "${address}": expected a host and a port, such as "logs.example.com:9090"`);
  return { type, host, port };
}

/** Without an end, a receiver that hangs would hold each request. A part of a second counts as a whole one. */
function parseTimeout(text: string): number {
  const seconds = parseDurationSeconds(text);
  if (seconds === undefined || seconds < 0 || seconds > TIMEOUT_SECONDS_MAX || !/[1-9]/.test(text))
    throw badRequest(`write_timeout "${text}": expected a duration greater than 0 and at most 60s, such as "2s"`);
  return Math.max(seconds, 1) * 1000;
}
