import { SerialQueue } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';
import { KeyRefusal } from '@coffer/sdk';
import { LibraryProcess } from './library-process.ts';
import type { Answer, Done, Failed, TokenAccess, Work } from './messages.ts';

/** A session ends when it was not used for this long: each later check then logs in, as a restart would. */
const IDLE_MS = 5000;
/** Tokens count these, and lock or erase themselves after a few. */
const WRONG_PIN = new Set(['CKR_PIN_INCORRECT', 'CKR_PIN_INVALID', 'CKR_PIN_LEN_RANGE']);

/** The line to a token: one piece of work at a time, and a new session after each failure. */
export class TokenLine {
  readonly #access: TokenAccess;
  readonly #clock: Clock;
  readonly #turns = new SerialQueue();
  readonly #closed = new AbortController();
  #process: LibraryProcess | undefined;
  #cancelIdling: CancelTimer | undefined;
  #wrongPin: KeyRefusal | undefined;

  constructor(access: TokenAccess, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  /** @throws Error that names no PIN; the reason of the signal, also while others are ahead */
  async ask(work: Work, given: AbortSignal): Promise<Done> {
    const signal = AbortSignal.any([given, this.#closed.signal]);
    signal.throwIfAborted();
    const { promise: late, reject } = Promise.withResolvers<never>();
    const giveUp = (): void => reject(signal.reason);
    signal.addEventListener('abort', giveUp, { once: true });
    try {
      return await Promise.race([this.#turns.take(() => this.#inTurn(work, signal)), late]);
    } finally {
      signal.removeEventListener('abort', giveUp);
    }
  }

  close(): void {
    this.#closed.abort(new Error('the seal is closed'));
    this.#endSession();
  }

  async #inTurn(work: Work, signal: AbortSignal): Promise<Done> {
    if (this.#wrongPin) throw this.#wrongPin;
    const wasOpen = this.#process !== undefined;
    let answer = await this.#try(work, signal);
    // Libraries differ in how they tell of a module that was restarted, and in whether they get over it.
    if (wasOpen && 'failure' in answer) answer = await this.#try(work, signal);
    if ('failure' in answer) throw this.#errorOf(answer);
    return answer;
  }

  async #try(work: Work, signal: AbortSignal): Promise<Answer> {
    signal.throwIfAborted();
    this.#cancelIdling?.();
    let answer: Answer | undefined;
    try {
      answer = await (this.#process ??= new LibraryProcess(this.#clock)).ask({ access: this.#access, work }, signal);
      return answer;
    } finally {
      if (!answer || 'failure' in answer) this.#endSession();
      else this.#cancelIdling = this.#clock.after(IDLE_MS, () => this.#endSession());
    }
  }

  #endSession(): void {
    this.#cancelIdling?.();
    this.#process?.end();
    this.#process = undefined;
  }

  #errorOf({ failure, refusal }: Failed): Error {
    const message = `the HSM operation failed: ${failure}`;
    if (!refusal) return new Error(message);
    if (WRONG_PIN.has(refusal.code)) {
      const more = 'The PIN is not retried until SIGHUP or a restart, to avoid locking the token';
      return (this.#wrongPin = new KeyRefusal(`${message}. ${more}`, refusal.code));
    }
    // Why a ciphertext is refused helps to open another one (Manger, 2001): strangers are not told.
    return new KeyRefusal(message, refusal.call === 'C_Decrypt' ? undefined : refusal.code);
  }
}
