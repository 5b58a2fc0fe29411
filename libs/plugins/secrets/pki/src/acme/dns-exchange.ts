import { createSocket } from 'node:dgram';
import { on, once } from 'node:events';
import { isIPv6 } from 'node:net';
import { systemRandom } from '@coffer/kernel';
import { connectOutside } from '@coffer/sdk';
import { RECURSION_DESIRED, decode, encode, streamEncode } from 'dns-packet';
import type { Answer, DecodedPacket, Packet, RecordType } from 'dns-packet';

export interface NameServer {
  readonly host: string;
  readonly port: number;
}

/** `dns-packet` sets `rcode`, which its types lack. */
export type DnsResponse = DecodedPacket & { readonly rcode: string };

/** Of the length before each message over TCP. */
const LENGTH_BYTES = 2;
/** Allows responses over UDP of the largest size that is not fragmented (RFC 6891). */
const EDNS = { type: 'OPT', name: '.', udpPayloadSize: 1232 } as Answer;

/** DNS ignores the case of ASCII letters only (RFC 4343). */
export const foldCase = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());

/**
 * Sends one query over UDP, from a port of its own, and again over TCP if the response is truncated (RFC 7766).
 *
 * @throws Error of the network; an `AbortError` if the signal ends the wait
 */
export async function queryServer(
  server: NameServer,
  name: string,
  type: RecordType,
  signal: AbortSignal,
): Promise<DnsResponse> {
  const id = systemRandom.below(2 ** 16);
  const query: Packet = {
    type: 'query',
    id,
    flags: RECURSION_DESIRED,
    questions: [{ name, type }],
    additionals: [EDNS],
  };
  const response = await overUdp(server, query, signal);
  return response.flag_tc ? overTcp(server, query, signal) : response;
}

async function overUdp({ host, port }: NameServer, query: Packet, signal: AbortSignal): Promise<DnsResponse> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  try {
    socket.connect(port, host);
    await once(socket, 'connect', { signal });
    socket.send(encode(query));
    for await (const [message] of on(socket, 'message', { signal })) {
      const response = responseTo(query, message as Buffer);
      if (response) return response;
    }
    throw new Error('the socket was closed');
  } finally {
    socket.close();
  }
}

async function overTcp(server: NameServer, query: Packet, signal: AbortSignal): Promise<DnsResponse> {
  const socket = connectOutside({ ...server, signal });
  socket.write(streamEncode(query));
  let received = Buffer.alloc(0);
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    received = Buffer.concat([received, chunk]);
    if (received.length < LENGTH_BYTES || received.length < LENGTH_BYTES + received.readUInt16BE()) continue;
    const response = responseTo(query, received.subarray(LENGTH_BYTES));
    if (response) return response;
    break;
  }
  throw Object.assign(new Error('no valid response over TCP'), { code: 'EBADRESP' });
}

/** @returns undefined for a message that is malformed or belongs to another query (RFC 5452, section 9.1) */
function responseTo(query: Packet, message: Buffer): DnsResponse | undefined {
  let response: DnsResponse;
  try {
    response = decode(message) as DnsResponse;
  } catch {
    // A forged datagram must not end the wait for the real one.
    return undefined;
  }
  const [asked, echoed] = [query.questions?.[0], response.questions?.[0]];
  const isSameQuestion = echoed?.type === asked?.type && foldCase(echoed?.name ?? '') === asked?.name;
  return response.type === 'response' && response.id === query.id && isSameQuestion ? response : undefined;
}
