import { isDeepStrictEqual } from 'node:util';
import { MustWait } from '@coffer/core-authorizer';
import { TenantCache, namespaceIdOf } from '@coffer/core-records';
import type { FactorRequest, ShownFactors } from '@coffer/core-api';
import { httpClient } from '@coffer/http-client';
import { Semaphore, within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { RequestError, overloaded } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import { pendingLoginError } from '../failure.ts';
import type { MfaFailure } from '../failure.ts';
import { Guesses } from '../guesses.ts';
import type { ProviderMethod } from '../records.ts';
import { providerOf } from './providers.ts';
import { usernameFormatOf, usernameOf } from './username.ts';

/** The user of a login. */
export interface User {
  readonly entity: EntityView;
  /** This transaction creates the entity, so each run gives it another ID and name. */
  readonly isNew: boolean;
}

interface Verdict {
  /** What it holds for. */
  readonly subject: { readonly method: ProviderMethod; readonly username: string; readonly isNew: boolean };
  /** Why the user was not approved; undefined: approved. */
  readonly failure: MfaFailure | undefined;
}

/** Verifications under way for the methods of one namespace, and for how long further ones queue. */
const UNDER_WAY_MAX = 256;
const QUEUE_SECONDS = 10;
/** Of one verification, unless the request's deadline comes first. */
const LIMIT_MS = 5 * 60_000;
/** Verifications of one pending login by one method, and how many such counts are kept. */
const ATTEMPTS_MAX = 5;
const COUNTS_MAX = 65_536;
/** The first block of a user who has had that many verifications in a row without an approval. */
const BLOCK_SECONDS = 30;

/** Has Duo, Okta or PingID verify users: once for each request and method, and outside of any transaction. */
export class Verifier {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #verdicts = new WeakMap<FactorRequest, Map<string, Verdict>>();
  /** By namespace: a provider that does not respond takes no other tenant's places. */
  readonly #semaphores = new Map<string, Semaphore>();
  /** IDs of the pending logins that have a verification under way. */
  readonly #validating = new Set<string>();
  /** By pending login and method. In memory, since the transaction of a failed validation is not committed. */
  readonly #attempts = new TenantCache<number>(COUNTS_MAX);
  /** By method and the provider's username: a new login must not allow more pushes. */
  readonly #userAttempts: Guesses;
  #attemptCount = 0;
  readonly #closing = new AbortController();

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
    this.#userAttempts = new Guesses(clock);
  }

  /**
   * @param passcode '' for a push notification
   * @returns why the user is not approved; undefined where the provider has approved
   * @throws MustWait until the provider was asked
   */
  check(
    { request, waitingId }: Pick<ShownFactors, 'request' | 'waitingId'>,
    method: ProviderMethod,
    { entity, isNew }: User,
    passcode: string,
  ): MfaFailure | undefined {
    const username = usernameOf(usernameFormatOf(method), entity);
    if (username === undefined)
      return { cause: 'other', reason: 'username_format: no value could be found for one of the template directives' };
    const verdicts = this.#verdicts.get(request) ?? new Map<string, Verdict>();
    this.#verdicts.set(request, verdicts);
    const verdict = verdicts.get(method.id);
    if (!verdict)
      throw new MustWait(async () => {
        const failure = await this.#limited(waitingId, method, () => this.#ask(request, method, username, passcode));
        verdicts.set(method.id, { subject: { method, username, isNew }, failure });
      });
    const { subject } = verdict;
    const isSameUser = subject.username === username || (subject.isNew && isNew);
    if (isSameUser && isDeepStrictEqual(subject.method, method)) return verdict.failure;
    return { cause: 'other', reason: 'the MFA method or the entity changed during validation: try again' };
  }

  /** Ends the verifications under way. */
  close(): void {
    this.#closing.abort();
  }

  /**
   * A pending login gets one verification at a time, and few in all, however they end: its ID alone must not let
   * anybody flood the user with pushes.
   *
   * @throws RequestError `bad-request` while another is under way, and after the last attempt
   */
  async #limited<T>(waitingId: string | undefined, { id }: ProviderMethod, verify: () => Promise<T>): Promise<T> {
    if (waitingId === undefined) return verify();
    if (this.#validating.has(waitingId))
      throw pendingLoginError(
        'in-progress',
        'mfa_request_id: this login is already being validated; wait for the result, or log in again',
      );
    const [tenant, key] = [namespaceIdOf(id), `${waitingId}/${id}`];
    const attempts = this.#attempts.get(tenant, key) ?? 0;
    if (attempts >= ATTEMPTS_MAX)
      throw pendingLoginError('login-exhausted', 'mfa_request_id: too many attempts for this login; log in again');
    this.#attempts.set(tenant, key, attempts + 1);
    this.#validating.add(waitingId);
    try {
      return await verify();
    } finally {
      this.#validating.delete(waitingId);
    }
  }

  /** @throws RequestError 503 where too many are under way or the node was sealed, 504 at the request's deadline */
  async #ask(
    request: FactorRequest,
    method: ProviderMethod,
    username: string,
    passcode: string,
  ): Promise<MfaFailure | undefined> {
    const [tenant, user] = [namespaceIdOf(method.id), `${method.id}/${username.toLowerCase()}`];
    const attempt = String(++this.#attemptCount);
    const waitSeconds = this.#userAttempts.count(tenant, user, attempt, ATTEMPTS_MAX, BLOCK_SECONDS);
    if (waitSeconds > 0) {
      const reason = `too many MFA attempts for this user: try again in ${String(waitSeconds)} seconds`;
      return { cause: 'rate-limited', reason, waitSeconds };
    }
    const [clock, provider] = [this.#clock, providerOf(method)];
    const { remoteAddress } = request.connection;
    const late = new RequestError('outside-failed', `${provider.title} gave no result within five minutes`);
    // Providers hold a connection while the user decides, so each verification has its own.
    const http = httpClient({ timeoutMs: LIMIT_MS });
    try {
      await this.#semaphoreOf(method).run(request, () =>
        within(clock, LIMIT_MS, late, (limit) => {
          const signal = AbortSignal.any([request.signal, this.#closing.signal, limit]);
          return provider
            .verify(method.settings, { username, passcode, remoteAddress, http, clock, signal })
            .catch((error: unknown) => {
              throw limit.aborted ? late : error;
            });
        }),
      );
      this.#userAttempts.forget(tenant, user);
      return undefined;
    } catch (error) {
      if (this.#closing.signal.aborted) throw new RequestError('sealed');
      if (request.signal.aborted) throw new RequestError('gateway-timeout', undefined, { cause: error });
      // An outage blocks nobody. A push that was denied, ignored or abandoned counts.
      if (error instanceof RequestError && error.code !== 'permission-denied' && error !== late)
        this.#userAttempts.refund(tenant, user, attempt);
      if (!(error instanceof RequestError) || error.code === 'overloaded') throw error;
      if (error.code === 'permission-denied') return { cause: 'denied', reason: error.message };
      this.#log.warn('failed to verify a login with an MFA provider', { method: method.id, error: error.message });
      return { cause: 'provider-failed', reason: error.message };
    } finally {
      http.close();
    }
  }

  #semaphoreOf({ id }: ProviderMethod): Semaphore {
    const semaphore =
      this.#semaphores.get(namespaceIdOf(id)) ??
      new Semaphore({
        clock: this.#clock,
        permits: UNDER_WAY_MAX,
        waitMsMax: QUEUE_SECONDS * 1000,
        error: overloaded('too many logins are waiting for an MFA provider; try again'),
      });
    this.#semaphores.set(namespaceIdOf(id), semaphore);
    return semaphore;
  }
}
