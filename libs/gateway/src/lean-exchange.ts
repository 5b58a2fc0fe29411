import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { isStreamed } from '@coffer/sdk';
import type { BodyStream } from '@coffer/sdk';
import type { Licensable } from '@coffer/core-pipeline';
import { connectionLines, headBeginning } from './answer-head.ts';
import { SMALL_BYTES } from './body-budget.ts';
import type { Holding } from './body-budget.ts';
import type { Answer, Exchange } from './exchange.ts';
import { WholeBody } from './incoming-body.ts';
import type { ExchangeMeans } from './node-exchange.ts';
import type { PlainHead } from './plain-head.ts';
import { tooLarge } from './read-body.ts';
import type { BodyLimits } from './read-body.ts';
import { LAST_CHUNK, dropStream, sendChunks } from './send-stream.ts';
import type { PendingAnswer } from './turnstile.ts';

/** What an exchange needs of its connection. */
export interface LeanMeans extends ExchangeMeans {
  /** Seconds that a connection may rest, as clients are told; 0: they are not told. */
  readonly keepAliveSeconds: number;
}

/** Hears how far the answer is. */
export interface AnswerSteps {
  /** The answer has gone to the socket, all of it. */
  readonly sending: () => void;
  /** It is that of a write which a thread might draft, and the connection stays. */
  readonly licensable: (makeLicence: Licensable['makeLicence']) => void;
  /** The client's side has taken it, or is gone. */
  readonly over: () => void;
}

type Whole = string | Uint8Array | undefined;

/** What stood behind these would be taken for the next answer. */
const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304]);

/** A plain request, and its answer in the form that `node:http` gives it. */
export class LeanExchange implements Exchange, PendingAnswer {
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly question: string | undefined;
  shouldKeepAlive: boolean;
  readonly #body: Uint8Array;
  readonly #means: LeanMeans;
  readonly #steps: AnswerSteps;
  #status = 0;
  #ended = false;
  #over = false;
  #held: Holding | undefined;
  #whenAnswered: ((status: number) => void) | undefined;
  #waited: AbortController | undefined;

  constructor(socket: Socket, head: PlainHead, body: Uint8Array, means: LeanMeans, steps: AnswerSteps) {
    this.socket = socket;
    this.method = head.method;
    this.target = head.target;
    this.headers = head.headers;
    this.question = head.method === 'GET' && body.length === 0 ? head.text : undefined;
    this.shouldKeepAlive = !head.isLast;
    this.#body = body;
    this.#means = means;
    this.#steps = steps;
  }

  get bodyBytes(): number {
    return this.#body.length;
  }

  get headersSent(): boolean {
    return this.#status !== 0;
  }

  get writableEnded(): boolean {
    return this.#ended;
  }

  body({ bodyBytesMax }: BodyLimits): Uint8Array {
    if (this.#body.length > bodyBytesMax) throw tooLarge(bodyBytesMax);
    return this.#body;
  }

  bodyStream(): BodyStream {
    return new WholeBody(this.#body);
  }

  letFinish(): void {
    // All of it has come.
  }

  whileWaited(): AbortSignal {
    this.#waited ??= new AbortController();
    return this.#waited.signal;
  }

  whenAnswered(then: (status: number) => void): void {
    this.#whenAnswered = then;
  }

  answer({ status, headers, body, length, isLast, learn, makeLicence }: Answer): void {
    const { log, bodies } = this.#means;
    const isGone = this.headersSent || this.socket.destroyed;
    let stream = isStreamed(body) ? body : undefined;
    if (stream && (isGone || WITHOUT_BODY.has(status))) {
      dropStream(stream, log);
      stream = undefined;
    }
    if (isGone) return;
    if (isLast) this.shouldKeepAlive = false;
    let head: string;
    try {
      head = this.#head(status, headers, stream !== undefined);
    } catch (cause) {
      log.error('an answer has headers that cannot be sent', { cause });
      if (stream) dropStream(stream, log);
      this.shouldKeepAlive = false;
      this.#send(500, this.#head(500, ['content-length', '0'], false), undefined, 0);
      return;
    }
    if (length > SMALL_BYTES) {
      this.#held = bodies.backlog(this.socket);
      this.#held.change(length);
    }
    if (stream) void this.#stream(status, head, stream);
    else this.#send(status, head, WITHOUT_BODY.has(status) ? undefined : (body as Whole), length);
    // Letters of one byte each, as it was sent.
    const isPlain = typeof body === 'string' && body.length === length;
    if (learn && isPlain && this.shouldKeepAlive && length <= SMALL_BYTES) learn(head + body);
    if (makeLicence && this.shouldKeepAlive) this.#steps.licensable(makeLicence);
  }

  /** The client is gone. */
  abandon(): void {
    if (this.#over) return;
    this.#waited?.abort(new Error('the client went away'));
    this.#end();
  }

  /** @throws TypeError for names and values that `node:http` would not send either */
  #head(status: number, headers: readonly string[], chunked: boolean): string {
    const { clock, keepAliveSeconds } = this.#means;
    const own = connectionLines(clock.nowMs(), this.shouldKeepAlive ? keepAliveSeconds : undefined);
    return `${headBeginning(status, headers)}${own}${chunked ? 'Transfer-Encoding: chunked\r\n' : ''}\r\n`;
  }

  #send(status: number, head: string, body: Whole, bodyBytes: number): void {
    const { socket } = this;
    const taken = this.#lastPiece(status);
    if (body === undefined) socket.write(head, 'latin1', taken);
    // Letters of one byte each: one text, which V8 copies as it is.
    else if (typeof body === 'string' && body.length === bodyBytes) socket.write(head + body, 'latin1', taken);
    else {
      socket.cork();
      socket.write(head, 'latin1');
      socket.write(body, taken);
      socket.uncork();
    }
  }

  /** @returns what is to be called once the client's side has taken the last piece, which goes next */
  #lastPiece(status: number): (error?: Error | null) => void {
    this.#status = status;
    this.#ended = true;
    this.#steps.sending();
    return (error) => {
      // Otherwise the connection is gone, and says so itself.
      if (!error) this.#taken();
    };
  }

  async #stream(status: number, head: string, stream: AsyncIterable<Uint8Array>): Promise<void> {
    const { socket } = this;
    this.#status = status;
    // The client knows that it is served, also while there is nothing to send yet.
    socket.write(head, 'latin1');
    if (await sendChunks(socket, stream, this.#means.log)) socket.write(LAST_CHUNK, 'latin1', this.#lastPiece(status));
  }

  #taken(): void {
    if (this.#over) return;
    this.#whenAnswered?.(this.#status);
    if (!this.shouldKeepAlive) this.socket.destroySoon();
    this.#end();
  }

  #end(): void {
    this.#over = true;
    this.#held?.leave();
    this.#steps.over();
  }
}
