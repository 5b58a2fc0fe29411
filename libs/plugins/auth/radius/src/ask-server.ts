import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { systemClock, within, urlHost } from '@coffer/kernel';
import { addressOutside, badRequest, rejectInFipsMode } from '@coffer/sdk';
import type { Config } from './config.ts';
import { answerOf, requestPacket } from './packet.ts';
import type { AccessRequest, Answer } from './packet.ts';

/** Packets get lost. The server knows one that comes again for the same. */
const REPEAT_MS = 2000;

/**
 * Asks whether a name and a password are right.
 *
 * @param mustBeSigned takes no answer without a signature
 * @throws RequestError `bad-request` where the server does not answer in time
 */
export async function askServer(
  config: Config,
  request: AccessRequest,
  mustBeSigned: boolean,
  signal: AbortSignal,
): Promise<Answer> {
  rejectInFipsMode('RADIUS (MD5)', 'use another auth method');
  const { host, port, dialTimeoutSeconds: dial, readTimeoutSeconds: read } = config;
  try {
    const inTime = <T>(seconds: number, what: string, wanted: Promise<T>): Promise<T> =>
      within(systemClock, seconds * 1000, new Error(`${what} within ${String(seconds)} s`), (late) =>
        Promise.race([wanted, aborted(AbortSignal.any([late, signal]))]),
      );
    const { address, family } = await inTime(dial, 'no DNS response', addressOutside(host));
    const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
    try {
      const answer = exchange(socket, { address, port }, request, mustBeSigned);
      return await inTime(read, 'no response', answer);
    } finally {
      socket.close();
    }
  } catch (error) {
    throw badRequest(`${urlHost(host)}:${String(port)}: ${(error as Error).message}`);
  }
}

const aborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort, { once: true });
  });

function exchange(
  socket: Socket,
  { address, port }: { readonly address: string; readonly port: number },
  request: AccessRequest,
  mustBeSigned: boolean,
): Promise<Answer> {
  const packet = requestPacket(request);
  return new Promise((resolve, reject) => {
    socket.on('message', (bytes) => {
      const answer = answerOf(bytes, request);
      // Anybody can send what is none: the right one may still come.
      if (answer && (answer.isSigned || !mustBeSigned)) resolve(answer);
    });
    socket.on('error', reject);
    socket.connect(port, address, () => {
      socket.send(packet);
      const cancel = systemClock.every(REPEAT_MS, () => socket.send(packet));
      socket.once('close', cancel);
    });
  });
}
