import type { IncomingMessage, ServerResponse } from 'node:http';
import { concatSharing, discard } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { tooLargeForUnauthenticatedPath } from '@coffer/core-pipeline';
import { RequestError } from '@coffer/sdk';
import { SMALL_BYTES } from '../limits/body-budget.ts';
import type { BodyBudget } from '../limits/body-budget.ts';

const NOTHING = new Uint8Array(0);
/** What a buffer takes beside its bytes: a stranger's may have one byte each. */
const PIECE_BYTES = 400;

/** What a body may be and take. */
export interface BodyLimits {
  readonly bodyBytesMax: number;
  /** Milliseconds until it must be there; 0 for as long as it takes. */
  readonly bodyTimeoutMs: number;
}

/** Lets a body pass that is larger than anybody may send. */
export interface LargeBodies {
  readonly fromBytes: number;
  /** Asked once, while the body waits. Resolves with the limit of a path that needs no token, or rejects. */
  readonly permit: () => Promise<number | undefined>;
}

export interface BodyMeans {
  readonly clock: Clock;
  readonly bodies: BodyBudget;
}

/** Whether a body follows the head of a message. */
export function announcesBody({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';
}

/**
 * Collects a body. A length that is announced too large is refused before a byte is read, one that grows too large as
 * soon as it does, one that trickles in when its time is over, and one that must give way to others when that is found.
 *
 * @throws RequestError `too-large`, `request-timeout`, `overloaded`, or `bad-request` when the client goes away; what
 * `permit` rejects with
 */
export async function readBody(
  message: IncomingMessage,
  response: ServerResponse,
  limits: BodyLimits,
  large: LargeBodies,
  means: BodyMeans,
): Promise<Uint8Array> {
  // The stream of a message without one may have ended before anybody could hear of it.
  if (!announcesBody(message)) return NOTHING;
  const announced = Number(message.headers['content-length'] ?? 0);
  if (announced > limits.bodyBytesMax) throw tooLarge(limits.bodyBytesMax);
  // A small body mostly comes with its head, and is there when Node's parser is done with both: nobody has to wait.
  await undefined;
  if (message.destroyed) throw endedEarly();
  const { complete, readableLength } = message;
  if (complete && readableLength <= Math.min(SMALL_BYTES, large.fromBytes, limits.bodyBytesMax))
    return joined(takeBuffered(message));
  return collect(message, response, limits, large, means);
}

/** Empties the message's buffer. Each call of `read` returns only one of its pieces. */
function takeBuffered(message: IncomingMessage): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let piece: unknown = message.read(); piece !== null; piece = message.read()) pieces.push(piece as Uint8Array);
  return pieces;
}

const joined = (pieces: Uint8Array[]): MaybePromise<Uint8Array> =>
  pieces.length > 1 ? concatSharing(pieces) : (pieces[0] ?? NOTHING);

function collect(
  message: IncomingMessage,
  response: ServerResponse,
  { bodyBytesMax, bodyTimeoutMs }: BodyLimits,
  large: LargeBodies,
  { clock, bodies }: BodyMeans,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    let size = 0;
    let asked = false;
    let openBytesMax = Number.POSITIVE_INFINITY;
    const announced = Number(message.headers['content-length'] ?? 0);
    const cancelTimeout =
      bodyTimeoutMs > 0 ? clock.after(bodyTimeoutMs, () => refuse(new RequestError('request-timeout'))) : undefined;
    const refuse = (error: unknown): void => {
      cancelTimeout?.();
      message.removeAllListeners('data');
      message.pause();
      for (const chunk of chunks.splice(0)) discard(chunk);
      // It has come in with the head, and waits in the message.
      for (const piece of takeBuffered(message)) discard(piece);
      reject(error as Error);
    };
    const ask = (): void => {
      asked = true;
      message.pause();
      large.permit().then((bytesMax = openBytesMax) => {
        openBytesMax = bytesMax;
        if (Math.max(announced, size) > bytesMax) refuse(tooLargeForUnauthenticatedPath(bytesMax));
        else message.resume();
      }, refuse);
    };
    const reservation = bodies.body(response, () => refuse(noRoom()));
    message.on('data', (chunk: Uint8Array) => {
      chunks.push(chunk);
      size += chunk.length;
      if (size > bodyBytesMax || size > openBytesMax) {
        refuse(size > bodyBytesMax ? tooLarge(bodyBytesMax) : tooLargeForUnauthenticatedPath(openBytesMax));
        return;
      }
      reservation.resize(size + (chunks.length - 1) * PIECE_BYTES);
      if (size > large.fromBytes && !asked) ask();
    });
    message.on('end', () => {
      cancelTimeout?.();
      reservation.resize(size);
      reservation.work();
      resolve(joined(chunks.splice(0)));
    });
    message.on('error', (cause) => refuse(endedEarly(cause)));
    message.on('aborted', () => refuse(endedEarly()));
    if (announced > large.fromBytes) ask();
  });
}

function endedEarly(cause?: unknown): RequestError {
  return new RequestError('bad-request', 'the request body ended early', { cause });
}

function noRoom(): RequestError {
  return new RequestError('overloaded', 'too much request data is in flight on this node; try again', {
    retryAfterSeconds: 1,
  });
}

export function tooLarge(bytesMax: number): RequestError {
  return new RequestError(
    'too-large',
    `http: request body too large: at most ${String(bytesMax)} bytes are accepted (max_request_size)`,
  );
}
