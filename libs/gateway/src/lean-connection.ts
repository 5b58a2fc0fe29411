import type { Socket } from 'node:net';
import { LONGEST_TIMER_MS, assert, isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Licensable } from '@coffer/core-pipeline';
import { SMALL_BYTES } from './body-budget.ts';
import { LeanExchange } from './lean-exchange.ts';
import type { LeanMeans } from './lean-exchange.ts';
import { readPlainHead } from './plain-head.ts';
import type { PlainHead } from './plain-head.ts';
import type { RepeatWatch } from './readers/moves.ts';
import { RelayedSocket } from './readers/relayed-socket.ts';
import type { PendingAnswer, ShortWay, Turnstile } from './turnstile.ts';

/** How long a client may be silent, in milliseconds. */
export interface Patience {
  /** Until its first request; 0 for as long as any client. */
  readonly headerTimeoutMs: number;
  /** Between two requests; 0 for as long as any client. */
  readonly idleTimeoutMs: number;
  /** From a request to the end of its answer; 0 for as long as it takes. */
  readonly writeTimeoutMs: number;
}

/** What a connection needs of its listener. */
export interface LeanHooks {
  /** The whole answer to a request without a body, where that is known by its bytes; see `Repeats`. */
  readonly knownAnswer: (text: string, turnstile: Turnstile) => MaybePromise<string | undefined>;
  /** Answers one request. */
  readonly serve: (exchange: LeanExchange, turnstile: Turnstile) => void;
  /** Has `node:http` listen to the connection. */
  readonly listen: () => void;
  /** Answers a client that has asked nothing in time. */
  readonly tooLate: () => void;
  /** See `Relief.drafts`. */
  readonly mayDraft: () => boolean;
  readonly watch: RepeatWatch;
}

/** A client that takes nothing of its answer for so long is given up, in milliseconds. */
const SILENCE_MS_MAX = 60_000;
/** A request may be on its way when the time is over: as long as `node:http` waits for it. */
const ON_ITS_WAY_MS = 1000;

/**
 * Answers plain requests of a connection. Until one comes that is not plain, it also does what `node:http` does for a
 * connection: it ends with its client, or when that is silent for too long.
 */
export class LeanConnection implements ShortWay {
  readonly #socket: Socket;
  readonly #patience: Patience;
  readonly #means: LeanMeans;
  readonly #hooks: LeanHooks;
  #exchange: LeanExchange | undefined;
  /** Undefined: `node:http` looks after the connection. */
  #listeners: Readonly<Record<'error' | 'end' | 'timeout', () => void>> | undefined;
  /** A known answer waits for the newest state, or for audit devices. */
  #isAwaited = false;
  #hasAsked = false;
  #restMsMax: number;
  #silentMs = 0;
  /** When it was last silent. A reader thread may have answered since. */
  #bytesRead = 0;

  constructor(socket: Socket, patience: Patience, means: LeanMeans, hooks: LeanHooks) {
    this.#socket = socket;
    this.#patience = patience;
    this.#means = means;
    this.#hooks = hooks;
    this.#listeners = {
      error: () => void socket.destroy(),
      // Behind the wave that the last request may wait for.
      end: () => void setImmediate(() => socket.end()),
      timeout: () => this.#fallSilent(),
    };
    for (const [name, listener] of Object.entries(this.#listeners)) socket.on(name, listener);
    socket.on('close', () => this.#exchange?.abandon());
    this.#restMsMax = patience.headerTimeoutMs || SILENCE_MS_MAX;
    this.#waitFor();
  }

  take(message: Buffer, headBytes: number, turnstile: Turnstile): boolean {
    const bodyBytes = message.length - headBytes;
    if (bodyBytes > SMALL_BYTES) return false;
    const text = message.toString('latin1', 0, headBytes);
    if (bodyBytes === 0 && this.#answerAsKnown(text, turnstile)) return true;
    const head = readPlainHead(text, bodyBytes);
    if (!head) return false;
    // A copy: the message is overwritten.
    this.#serve(head, bodyBytes === 0 ? NOTHING : Buffer.from(message.subarray(headBytes)), turnstile);
    return true;
  }

  #serve(head: PlainHead, body: Uint8Array, turnstile: Turnstile): void {
    this.#silentMs = 0;
    const timer = this.#endLater();
    const exchange = new LeanExchange(this.#socket, head, body, this.#means, {
      sending: () => turnstile.sending(),
      licensable: (makeLicence) => this.#offer(makeLicence, head, turnstile),
      over: () => {
        clearTimeout(timer);
        this.#exchange = undefined;
        this.#rest();
        turnstile.over();
        if (turnstile.isClear && this.#socket instanceof RelayedSocket) this.#socket.rest();
      },
    });
    this.#exchange = exchange;
    const { watch } = this.#hooks;
    watch.whole();
    if (watch.isLeaving) exchange.shouldKeepAlive = false;
    this.#hooks.serve(exchange, turnstile);
  }

  /** No thread drafts where answers have a time limit: the timer is that of an exchange. */
  #offer(makeLicence: Licensable['makeLicence'], head: PlainHead, turnstile: Turnstile): void {
    if (!this.#hooks.mayDraft() || this.#patience.writeTimeoutMs > 0) return;
    if (this.#socket instanceof RelayedSocket) this.#socket.offerLicence(makeLicence, head);
    else this.#hooks.watch.wrote(turnstile, makeLicence);
  }

  /** Only for a client that has taken its last answer: nobody waits until it has taken this one. */
  #answerAsKnown(text: string, turnstile: Turnstile): boolean {
    if (this.#socket.writableLength > 0 || this.#hooks.watch.isLeaving) return false;
    const answer = this.#hooks.knownAnswer(text, turnstile);
    if (answer === undefined) return false;
    if (isPromise(answer)) this.#answerLater(answer, text, turnstile);
    else if (turnstile.admit(GIVEN)) this.#give(answer, turnstile);
    return true;
  }

  /** A listener that closes meanwhile sends the client away with its next answer. */
  #answerLater(awaited: Promise<string | undefined>, text: string, turnstile: Turnstile): void {
    if (!turnstile.admit({ headersSent: false, writableEnded: false, shouldKeepAlive: true })) return;
    this.#isAwaited = true;
    void awaited.then((answer) => {
      this.#isAwaited = false;
      if (this.#socket.destroyed) return;
      if (answer !== undefined) return this.#give(answer, turnstile);
      const head = readPlainHead(text, 0);
      assert(head !== undefined, 'only plain requests have known answers');
      turnstile.takeBack();
      this.#serve(head, NOTHING, turnstile);
    });
  }

  #give(answer: string, turnstile: Turnstile): void {
    this.#silentMs = 0;
    this.#socket.write(answer, 'latin1');
    turnstile.sending();
    turnstile.over();
    this.#hooks.watch.repeated(turnstile);
  }

  leave(): void {
    if (!this.#listeners) return;
    for (const [name, listener] of Object.entries(this.#listeners)) this.#socket.off(name, listener);
    this.#listeners = undefined;
    this.#hooks.listen();
  }

  #endLater(): NodeJS.Timeout | undefined {
    const { writeTimeoutMs } = this.#patience;
    if (writeTimeoutMs === 0) return undefined;
    return setTimeout(() => this.#socket.destroy(), Math.min(writeTimeoutMs, LONGEST_TIMER_MS));
  }

  /** The client may take its time until the next request. */
  #rest(): void {
    this.#silentMs = 0;
    if (this.#hasAsked) return;
    this.#hasAsked = true;
    const { idleTimeoutMs } = this.#patience;
    this.#restMsMax = idleTimeoutMs === 0 ? SILENCE_MS_MAX : idleTimeoutMs + ON_ITS_WAY_MS;
    if (this.#listeners) this.#waitFor();
  }

  /** In even parts, so that it is found early when a client does not take its answer. */
  #waitFor(): void {
    this.#socket.setTimeout(this.#restMsMax / Math.ceil(this.#restMsMax / SILENCE_MS_MAX));
  }

  #fallSilent(): void {
    const socket = this.#socket;
    if (socket.bytesRead !== this.#bytesRead) this.#silentMs = 0;
    this.#bytesRead = socket.bytesRead;
    this.#silentMs += socket.timeout ?? 0;
    // While an answer is worked on, the client is silent with good reason.
    const isOver = this.#exchange || this.#isAwaited ? socket.writableLength > 0 : this.#silentMs >= this.#restMsMax;
    if (!isOver) this.#waitFor();
    else if (this.#hasAsked || this.#exchange || this.#patience.headerTimeoutMs === 0) socket.destroy();
    else this.#hooks.tooLate();
  }
}

const NOTHING = new Uint8Array(0);
const GIVEN: PendingAnswer = { headersSent: true, writableEnded: true, shouldKeepAlive: true };
