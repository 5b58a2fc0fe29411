import { setImmediate } from 'node:timers/promises';
import { assert, messageOf, systemClock, within } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import { parseTrace } from './call-trace.ts';
import type { Trace } from './call-trace.ts';
import { LibraryProcess } from './library-process.ts';
import type { Answer, Done, TokenAccess, Work } from './messages.ts';
import { guardedLogin } from './token-login.ts';

/** The server's timeouts. */
const CALL_MS_MAX = 10_000;
const GENERATION_MS_MAX = 60_000;

/** The result of one step, with the calls that it made. */
export interface DiagnosisStep extends Trace {
  readonly name: string;
  readonly status: 'ok' | 'warn' | 'fail';
  readonly message: string;
}

/** Runs steps in one traced session with a token. Unlike the server, it retries nothing. */
export class Diagnosis {
  readonly #access: TokenAccess;
  readonly #steps: DiagnosisStep[] = [];
  readonly #output: Buffer[] = [];
  readonly #process = new LibraryProcess(systemClock, (chunk) => this.#output.push(chunk));

  constructor(access: TokenAccess) {
    this.#access = { ...access, allowsFinalTry: false };
  }

  /** Logs in, runs `steps` if that succeeds, and ends the session. */
  async run(steps: () => Promise<unknown>): Promise<readonly DiagnosisStep[]> {
    try {
      if (await this.#logIn()) await steps();
      return this.#steps;
    } finally {
      this.#process.end();
    }
  }

  /** @param describe says what the result proves, or throws @returns undefined if the step failed */
  step(name: string, work: Work, describe: (done: Done) => string): Promise<Done | undefined> {
    return this.#record(name, this.#ask(work), describe);
  }

  async #logIn(): Promise<Done | undefined> {
    const { library, pin } = this.#access;
    const opened = await this.step('Open Session', { kind: 'status' }, () => `opened a session with ${library}`);
    if (!opened) return undefined;
    const { token, warning } = opened;
    assert(token !== undefined, 'a status describes the token');
    if (warning) this.#steps.push({ name: 'Load Library', status: 'warn', message: warning, calls: [], output: '' });
    // Several seals may have the same wrong PIN.
    const attempt = { token, pin, isRetry: false, acquireLogin: undefined, signal: NEVER_ABORTED };
    const login = guardedLogin(attempt, (isExclusive) => this.#ask({ kind: 'login', isExclusive }));
    const done = await this.#record('Log In', login, () => 'logged in');
    if (this.#steps.at(-1)?.calls.some(({ result }) => result === 'CKR_USER_ALREADY_LOGGED_IN')) {
      const message = 'the PIN was not checked, because another program is logged in';
      this.#steps.push({ name: 'Check PIN', status: 'warn', message, calls: [], output: '' });
    }
    if (done?.warning)
      this.#steps.push({ name: 'Serialize Logins', status: 'warn', message: done.warning, calls: [], output: '' });
    return done;
  }

  #ask(work: Work): Promise<Answer> {
    const limitMs = work.kind === 'generate' ? GENERATION_MS_MAX : CALL_MS_MAX;
    return within(systemClock, limitMs, new Error(`timed out after ${String(limitMs / 1000)} s`), (signal) =>
      this.#process.ask({ access: this.#access, work, mayLogIn: true }, signal),
    );
  }

  async #record(name: string, pending: Promise<Answer>, describe: (done: Done) => string): Promise<Done | undefined> {
    try {
      const answer = await pending;
      if ('failure' in answer) throw new Error(answer.failure);
      this.#steps.push({ name, status: 'ok', message: describe(answer), ...(await this.#takeTrace()) });
      return answer;
    } catch (error) {
      const trace = await this.#takeTrace();
      const last = trace.calls.at(-1);
      const message = (last?.result === null ? `${last.name} did not return: ` : '') + messageOf(error);
      this.#steps.push({ name, status: 'fail', message, ...trace });
      return undefined;
    }
  }

  async #takeTrace(): Promise<Trace> {
    // The output was written before the response, so a full iteration of the event loop reads the rest.
    await setImmediate();
    await setImmediate();
    return parseTrace(Buffer.concat(this.#output.splice(0)).toString(), this.#access.pin);
  }
}
