import { randomInt, randomUUID } from 'node:crypto';
import { decodeUtf8Lossy, systemClock } from '@coffer/kernel';
import { pause } from './login-lock.ts';
import { LoginBusyError } from './messages.ts';
import { CryptokiError } from './return-codes.ts';
import { CKA, CKO } from './token-objects.ts';
import type { Attribute, TokenSession } from './token-session.ts';

/** A login is aborted after ten seconds. The rest allows for clock skew. */
const EXPIRY_MS = 15_000;
/** Leaves most of those ten seconds to the login. A sealed node tries again. */
const WAIT_MS_MAX = 4000;
const POLL_MS_MAX = 200;

const TEMPLATE: readonly Attribute[] = [
  [CKA.CLASS, CKO.data],
  [CKA.TOKEN, Uint8Array.of(1)],
  [CKA.PRIVATE, Uint8Array.of(0)],
  [CKA.LABEL, Buffer.from('coffer-login-lock')],
];
/** The owner and the time of creation. No object with another value is ever destroyed. */
const VALUE = /^([\da-f-]{36}) (\d+)$/;

interface LockObject {
  readonly handle: bigint;
  readonly isOwn: boolean;
  readonly isExpired: boolean;
}

/**
 * Mutual exclusion between machines, for one login. Each creates a public object on the token and then lists them all.
 * Of any two, the later one sees the other's object, and backs off. All methods block.
 */
export class TokenLock {
  /** Why the token does not support the lock. That never prevents a login. */
  failure: string | undefined;
  readonly #session: TokenSession;
  readonly #owner = randomUUID();
  readonly #deadlineMs = systemClock.monotonicMs() + WAIT_MS_MAX;

  constructor(session: TokenSession) {
    this.#session = session;
  }

  /** @throws LoginBusyError */
  run(logIn: () => void): void {
    try {
      this.#recordFailure(() => this.#acquire());
      // Without the lock, only chance keeps nodes apart. A failure during the first wait causes a second one.
      if (this.failure) pause(randomInt(500));
      if (this.failure && this.#session.status().hasFailedLogin) pause(randomInt(2000));
      logIn();
    } finally {
      this.#recordFailure(() => this.#removeOwnAndExpired());
    }
  }

  #acquire(): void {
    while (!this.#tryAcquire() && !this.failure) {
      if (systemClock.monotonicMs() > this.#deadlineMs) throw new LoginBusyError();
      pause(randomInt(POLL_MS_MAX));
    }
  }

  #tryAcquire(): boolean {
    this.#removeOwnAndExpired();
    if (this.#list().length > 0) return false;
    const value = Buffer.from(`${this.#owner} ${String(Math.floor(systemClock.nowMs()))}`);
    const handle = this.#session.create([...TEMPLATE, [CKA.VALUE, value]]);
    const objects = this.#list();
    if (!objects.some(({ isOwn }) => isOwn)) this.failure = 'it does not list a new object';
    else if (objects.length === 1) return true;
    this.#session.destroy(handle);
    return false;
  }

  /** @throws CryptokiError if one remains, so that no more are created */
  #removeOwnAndExpired(): void {
    for (const { handle } of this.#list().filter(({ isOwn, isExpired }) => isOwn || isExpired))
      try {
        this.#session.destroy(handle);
      } catch (error) {
        // Another node may have been faster.
        if (this.#list().some((object) => object.handle === handle)) throw error;
      }
  }

  #list(): readonly LockObject[] {
    return this.#session.find(TEMPLATE).flatMap((handle) => {
      const value = decodeUtf8Lossy(this.#session.optionalAttribute(handle, CKA.VALUE) ?? new Uint8Array());
      const [, owner, createdMs] = VALUE.exec(value) ?? [];
      const isExpired = Math.abs(systemClock.nowMs() - Number(createdMs)) > EXPIRY_MS;
      return owner === undefined ? [] : [{ handle, isOwn: owner === this.#owner, isExpired }];
    });
  }

  #recordFailure(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
      this.failure ??= error.message;
    }
  }
}
