import { Backoff, SerialQueue, assert, messageOf, sleep, unitHint } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';
import { KeyConfigurationError, KeyRefusal } from '@coffer/sdk';
import type { SigningHost } from '@coffer/sdk';
import { LibraryProcess } from './library-process.ts';
import type { Answer, Done, Failed, TokenAccess, TokenStatus, Work } from './messages.ts';
import { guardedLogin, isWrongPin } from './token-login.ts';

/** A session ends when it was not used for this long: each later check then logs in, as a restart would. */
const IDLE_MS = 5000;

/** A library reports only this much if it cannot open its device or write its files. */
const TOKEN_UNREACHABLE = /^no token|C_Initialize|CKR_(DEVICE_ERROR|SLOT_ID_INVALID|TOKEN_NOT_)/;
const SANDBOX_REMEDY =
  'hides devices and makes most files read-only: the library may need PrivateDevices=no or ReadWritePaths=';
/** The same for managed keys, whose clients would wait for each login. */
const SIGNING_IDLE_MS = 600_000;

/** A line with `acquireLogin` serves managed keys, any other a seal. */
export interface LineOptions extends Partial<Omit<SigningHost, 'clock'>> {
  /** The first login is attempted even if the token has rejected the PIN before. */
  readonly retriesPin?: boolean;
}

function tokenOf({ token }: Done): TokenStatus {
  assert(token !== undefined, 'a status describes the token');
  return token;
}

/** The line to a token: one piece of work at a time, and a new session after each failure. */
export class TokenLine {
  readonly #access: TokenAccess;
  readonly #clock: Clock;
  readonly #options: LineOptions;
  readonly #turns = new SerialQueue();
  /** Keeps the clients of managed keys from starting processes back to back during an outage. */
  readonly #backoff = new Backoff(10, 1000);
  readonly #closed = new AbortController();
  #process: LibraryProcess | undefined;
  #cancelIdling: CancelTimer | undefined;
  #wrongPin: KeyRefusal | undefined;
  #retriesPin: boolean;
  /** Why the last process ended, unless it was idle. */
  #restartReason: string | undefined;

  constructor(access: TokenAccess, clock: Clock, options: LineOptions = {}) {
    this.#access = access;
    this.#clock = clock;
    this.#options = options;
    this.#retriesPin = options.retriesPin ?? false;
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
    this.#closed.abort(new Error('the HSM session is closed'));
    this.#endSession();
  }

  async #inTurn(work: Work, signal: AbortSignal): Promise<Done> {
    if (this.#wrongPin) throw this.#wrongPin;
    const wasOpen = this.#process !== undefined;
    let answer = await this.#try(work, signal);
    // Libraries differ in how they tell of a module that was restarted, and in whether they get over it.
    if (wasOpen && !this.#process && !('failure' in answer && isWrongPin(answer)))
      answer = await this.#try(work, signal);
    if ('failure' in answer) throw this.#errorOf(answer);
    this.#backoff.reset();
    return answer;
  }

  async #try(work: Work, signal: AbortSignal): Promise<Answer> {
    signal.throwIfAborted();
    this.#cancelIdling?.();
    try {
      const answer = await (this.#process ? this.#perform(this.#process, work, signal) : this.#start(work, signal));
      const idleMs = this.#options.acquireLogin ? SIGNING_IDLE_MS : IDLE_MS;
      if ('failure' in answer && !answer.isAmbiguous) this.#endSession(answer.failure);
      else this.#cancelIdling = this.#clock.after(idleMs, () => this.#endSession());
      return answer;
    } catch (error) {
      this.#endSession(messageOf(error));
      throw error;
    }
  }

  /** Starts a process, logs in, and does the work. */
  async #start(work: Work, signal: AbortSignal): Promise<Answer> {
    const { log, meter, acquireLogin } = this.#options;
    const access = this.#access;
    if (this.#restartReason !== undefined) {
      if (acquireLogin) await sleep(this.#clock, this.#backoff.next(), signal);
      const labels = { used_by: acquireLogin ? 'managed_key' : 'seal' };
      const fields = { library: access.library, reason: this.#restartReason, ...labels };
      log?.warn('restarting the PKCS#11 library process', fields);
      meter?.count('pkcs11.process.restart', 1, labels);
    }
    const started = (this.#process = new LibraryProcess(this.#clock));
    const status = await started.ask({ access, work: { kind: 'status' } }, signal);
    if ('failure' in status) return status;
    if (status.warning) log?.warn(status.warning, { library: access.library });
    const login = await this.#withLogin(started, status, { kind: 'login' }, signal);
    if ('failure' in login) return login;
    if (login.warning) log?.warn(login.warning, { library: access.library });
    return this.#perform(started, work, signal);
  }

  /** A context-specific login counts as an attempt too, and the PIN may have changed since the session began. */
  async #perform(library: LibraryProcess, work: Work, signal: AbortSignal): Promise<Answer> {
    const access = this.#access;
    const answer = await library.ask({ access, work }, signal);
    if (!('failure' in answer && answer.needsLogin)) return answer;
    const status = await library.ask({ access, work: { kind: 'status' } }, signal);
    return 'failure' in status ? status : this.#withLogin(library, status, work, signal);
  }

  #withLogin(library: LibraryProcess, status: Done, work: Work, signal: AbortSignal): Promise<Answer> {
    const [access, isRetry, { acquireLogin }] = [this.#access, this.#retriesPin, this.#options];
    return guardedLogin(
      { token: tokenOf(status), pin: access.pin, isRetry, acquireLogin, signal },
      async (isExclusive) => {
        this.#retriesPin = false;
        const order = { access, work: work.kind === 'login' ? { ...work, isExclusive } : work, mayLogIn: true };
        const answer = await library.ask(order, signal);
        if ('failure' in answer && answer.isUnattempted) this.#retriesPin = isRetry;
        return answer;
      },
    );
  }

  #endSession(failure?: string): void {
    this.#restartReason = failure;
    this.#cancelIdling?.();
    this.#process?.end();
    this.#process = undefined;
  }

  #errorOf(failed: Failed): Error {
    const { failure, refusal, isAmbiguous } = failed;
    if (isAmbiguous) return new KeyConfigurationError(failure);
    const hint = TOKEN_UNREACHABLE.test(failure) ? unitHint(SANDBOX_REMEDY) : '';
    const message = `the HSM operation failed: ${failure}${hint}`;
    if (!refusal) return new Error(message);
    if (isWrongPin(failed)) {
      if (this.#options.acquireLogin)
        return new KeyConfigurationError(
          `pin: ${failure}. To avoid locking the token, it is not tried again: write the correct pin, or retry_pin=true`,
        );
      const more = 'The PIN is not retried until SIGHUP or a restart, to avoid locking the token';
      return (this.#wrongPin = new KeyRefusal(`${message}. ${more}`, refusal.code));
    }
    // Why a ciphertext is refused helps to open another one (Manger, 2001): strangers are not told.
    return new KeyRefusal(message, refusal.call === 'C_Decrypt' ? undefined : refusal.code);
  }
}
