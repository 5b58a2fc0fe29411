import { STATUS_CODES } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock, Log } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';
import { isStreamed } from '@coffer/sdk';
import type { BodyStream } from '@coffer/sdk';
import type { BodyBudget } from './limits/body-budget.ts';
import { IncomingBody, drain } from './request/incoming-body.ts';
import { announcesBody, readBody } from './request/read-body.ts';
import type { BodyLimits, LargeBodies } from './request/read-body.ts';
import { dropStream, sendStream } from './response/send-stream.ts';
import { sendBytes } from './response/send-bytes.ts';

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

/** What exchanges share. */
export interface ExchangeMeans {
  readonly clock: Clock;
  readonly log: Log;
  readonly bodies: BodyBudget;
}

/** An HTTP request and its response. */
export class Exchange {
  /** Of the body that it has handed out whole. */
  bodyBytes = 0;
  readonly #message: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #means: ExchangeMeans;
  #mayFinish = false;

  constructor(message: IncomingMessage, response: ServerResponse, means: ExchangeMeans) {
    this.#message = message;
    this.#response = response;
    this.#means = means;
  }

  /** As `MessageFramer` leaves it: `STAND_INS` say what LIST and SCAN are called. */
  get method(): string {
    return this.#message.method ?? '';
  }

  get target(): string {
    return this.#message.url ?? '';
  }

  get headers(): IncomingHttpHeaders {
    return this.#message.headers;
  }

  get socket(): Socket {
    return this.#message.socket;
  }

  /** The whole body. @throws RequestError as `readBody` */
  async body(limits: BodyLimits, large: LargeBodies): Promise<Uint8Array> {
    const body = await readBody(this.#message, this.#response, limits, large, this.#means);
    this.bodyBytes = body.length;
    return body;
  }

  bodyStream(): BodyStream {
    return new IncomingBody(this.#message, this.#means.clock);
  }

  /** The client may go on to send its body after the response: otherwise it would not see that. */
  letFinish(): void {
    this.#mayFinish = true;
  }

  /** A signal that aborts when the client goes away before it has its response. */
  whileWaited(): AbortSignal {
    const controller = new AbortController();
    this.#response.once('close', () => {
      if (!this.#response.writableFinished) controller.abort(new Error('the client disconnected'));
    });
    return controller.signal;
  }

  /** Calls `then` with the status once the response was sent. */
  whenAnswered(then: (status: number) => void): void {
    this.#response.once('finish', () => then(this.#response.statusCode));
  }

  /** Sends the response. It goes nowhere where the client is gone, or has one already. */
  answer({ status, headers, body, length, isLast }: Answer): void {
    const response = this.#response;
    const { log, bodies } = this.#means;
    const stream = isStreamed(body) ? body : undefined;
    if (response.headersSent || response.destroyed) {
      if (stream) dropStream(stream, log);
      return;
    }
    if (this.#leavesBody() || isLast) response.shouldKeepAlive = false;
    try {
      response.writeHead(status, [...headers]);
    } catch (cause) {
      // Thrown on, it would end the process.
      log.error('a response has invalid headers', { cause });
      if (stream) dropStream(stream, log);
      response.shouldKeepAlive = false;
      response.writeHead(500, STATUS_CODES[500], { 'content-length': '0' }).end();
      return;
    }
    bodies.trackResponse(response, length);
    if (this.#message.method === 'HEAD') {
      if (stream) dropStream(stream, log);
      response.end();
    } else if (stream) sendStream(response, stream, log);
    else if (body === undefined) response.end();
    // Node writes the head in the encoding of a string body, which would encode the echoed namespace's bytes again.
    else if (typeof body === 'string' && /[\x80-\xff]/.test(String(this.#message.headers['x-vault-namespace'])))
      response.end(Buffer.from(body));
    else if (typeof body === 'string') response.end(body);
    else sendBytes(response, body as Uint8Array);
  }

  /** Whether something is left of a body that nobody read: it would be taken for the next request, or never come. */
  #leavesBody(): boolean {
    const message = this.#message;
    if (message.complete || !announcesBody(message)) return false;
    if (!this.#mayFinish) return true;
    this.#response.once('finish', () => drain(message, this.#means.clock));
    return false;
  }
}
