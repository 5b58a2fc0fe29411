import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { BodyStream } from '@coffer/sdk';
import type { Rendered } from '@coffer/core-pipeline';
import type { BodyLimits, LargeBodies } from './read-body.ts';

/** An answer as it goes to the client. */
export interface Answer {
  readonly status: number;
  /** Names and values in turn. */
  readonly headers: readonly string[];
  readonly body: Rendered['body'];
  /** Bytes of the body, where it is there. */
  readonly length: number;
  /** The connection ends with it. */
  readonly isLast: boolean;
}

/**
 * A request that a front has taken in, and the way back for its answer: all that the gateway needs of HTTP. So several
 * fronts can stand before one pipeline.
 */
export interface Exchange {
  /** As `MessageFramer` leaves it: `STAND_INS` say what LIST and SCAN are called. */
  readonly method: string;
  readonly target: string;
  /** Names in lower case. */
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  /** Of the body that it holds or has handed out whole. */
  readonly bodyBytes: number;

  /** The whole body. @throws RequestError as `readBody` */
  body(limits: BodyLimits, large: LargeBodies): Promise<Uint8Array>;

  /** The body as it comes in. */
  bodyStream(): BodyStream;

  /** The client may go on to send its body after the answer: otherwise it would not see that. */
  letFinish(): void;

  /** A signal that ends when the client goes away before it has its answer. */
  whileWaited(): AbortSignal;

  /** Sends the answer. It goes nowhere where the client is gone, or has one already. */
  answer(answer: Answer): void;

  /** Calls `then` with the status once the answer was sent. */
  whenAnswered(then: (status: number) => void): void;
}
