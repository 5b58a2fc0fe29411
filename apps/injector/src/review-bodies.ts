import type { IncomingMessage, ServerResponse } from 'node:http';
import { FairRoom, heldBytes } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** An object has 1.5 MB at most, and a review may have two of them. */
const BODY_BYTES_MAX = 8 << 20;
/** Of all requests that are not answered yet. Reviews of usual pods have 10 KB. */
const ALL_BYTES_MAX = 32 << 20;
/** The API server sends a review at once, and waits for an answer for 10 seconds unless told otherwise. */
const BODY_MS_MAX = 10_000;

/** A body that is not waited for any more. */
export class BodyRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Collects bodies of requests, and bounds the memory for all of them. */
export class ReviewBodies {
  readonly #clock: Clock;
  readonly #room: FairRoom;

  constructor(clock: Clock, allBytesMax = ALL_BYTES_MAX) {
    this.#clock = clock;
    this.#room = new FairRoom(allBytesMax);
  }

  /**
   * Where all bodies together are too large, one of the address that has the most gives way, so that a flood keeps no
   * API server out. A body counts until its client has taken the answer.
   *
   * @throws BodyRefusal; system errors where the client goes away
   */
  read(request: IncomingMessage, response: ServerResponse): Promise<string> {
    return new Promise((resolve, reject) => {
      let pieces: Buffer[] = [];
      let held = 0;
      let isWhole = false;
      const refuse = (status: number, message: string): void => {
        request.removeAllListeners('data');
        pieces = [];
        reject(new BodyRefusal(status, message));
      };
      const place = this.#room.enter(request.socket.remoteAddress ?? '', () => {
        if (isWhole) response.destroy();
        else refuse(503, 'too many large admission reviews in progress: try again');
      });
      const stopWaiting = this.#clock.after(BODY_MS_MAX, () =>
        refuse(408, `expected the whole review within ${String(BODY_MS_MAX / 1000)} seconds`),
      );
      response.once('close', () => {
        stopWaiting();
        place.leave();
      });
      request.on('data', (piece: Buffer) => {
        const bytes = heldBytes(piece);
        held += bytes;
        if (held > BODY_BYTES_MAX) {
          refuse(413, `expected a review of at most ${String(BODY_BYTES_MAX)} bytes`);
          return;
        }
        pieces.push(piece);
        place.take(bytes);
      });
      request.once('end', () => {
        isWhole = true;
        stopWaiting();
        resolve(Buffer.concat(pieces).toString('utf8'));
      });
      request.once('error', reject);
    });
  }
}
