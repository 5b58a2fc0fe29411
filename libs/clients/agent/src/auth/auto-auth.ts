import { ApiClient, ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { Backoff } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { LoginError } from '@coffer/login-method';
import type { MethodConfig } from '../config/agent-config.ts';
import { isExpected } from '../expected-failure.ts';
import { pause } from '../pause.ts';
import { renewWithin } from '../secrets/renew-within.ts';
import type { AgentWorld } from '../world.ts';
import { CredentialFiles, certificatesOf } from './credentials.ts';

/** What a login gave. */
export interface AgentToken {
  /** Secret. The token; of a wrapped one, the JSON of what wraps it. */
  readonly text: string;
  readonly isWrapped: boolean;
}

interface Lease {
  readonly token: string;
  readonly seconds: number;
  readonly isRenewable: boolean;
}

/** A lease is renewed after this part of it. */
const RENEWED_AFTER = 2 / 3;
/** A renewal that gives less than this part of the first lease meets the longest life of the token. */
const SHORTENED = 1 / 2;
/** One that cannot be renewed is replaced after this part. */
const REPLACED_AFTER = 0.85;

/** Logs in, keeps the token alive, and logs in again when it cannot be kept. */
export class AutoAuth {
  readonly #method: MethodConfig;
  readonly #world: AgentWorld;
  readonly #log: Log;
  readonly #files: CredentialFiles;
  readonly #client: ApiClient;
  readonly #backoff: Backoff;
  /** For tokens that are refused soon after their login. */
  readonly #losses: Backoff;
  readonly #onToken: (token: AgentToken) => void;
  #doubted = Promise.withResolvers<void>();
  #current = '';
  /** Aborted where there are newer credentials than those of the last login. */
  #outdated = new AbortController();
  /** As `CredentialFiles.current` gave them for the last login. */
  #credentials: string | undefined;

  /** @param onToken is told of each new token */
  constructor(method: MethodConfig, world: AgentWorld, onToken: (token: AgentToken) => void) {
    this.#method = method;
    this.#world = world;
    this.#log = world.log.named('auth');
    this.#files = new CredentialFiles(method, this.#log);
    this.#client = new ApiClient({
      ...world.settings,
      // A token of a certificate is renewed for its holder alone.
      ...certificatesOf(method),
      token: undefined,
      namespace: method.namespace ?? world.settings.namespace,
    });
    this.#backoff = new Backoff(method.minBackoffSeconds * 1000, method.maxBackoffSeconds * 1000, world.random);
    this.#losses = new Backoff(method.minBackoffSeconds * 1000, method.maxBackoffSeconds * 1000, world.random);
    this.#onToken = onToken;
  }

  /** Somebody was refused with the token: whether it is still good is then asked at once. */
  doubt(token: string): void {
    if (token === this.#current) this.#doubted.resolve();
  }

  /**
   * Runs until it is aborted.
   *
   * @param earlier a token of an earlier agent, which spares a login as long as it is good
   * @throws the failure of a login where the method says `exit_on_err`
   */
  async run(signal: AbortSignal, earlier = ''): Promise<void> {
    let known = earlier === '' ? undefined : await this.#goOnWith(earlier);
    void this.#poll(signal);
    while (!signal.aborted) {
      this.#outdated = new AbortController();
      const lease = known ?? (await this.#login(signal));
      known = undefined;
      if (!lease) continue;
      this.#world.metrics.isAuthenticated = true;
      await this.#keep(lease, AbortSignal.any([signal, this.#outdated.signal]));
    }
  }

  /** Takes new credentials from their files between logins, and asks for a login with them where that is enabled. */
  async #poll(signal: AbortSignal): Promise<void> {
    const { pollSeconds, reauthenticates } = this.#method;
    if (pollSeconds === undefined) return;
    let lastFailure = '';
    while (await pause(this.#world.clock, pollSeconds * 1000, signal)) {
      try {
        const found = await this.#files.current(this.#client);
        const isNew = found !== (this.#credentials ?? found);
        this.#credentials = found;
        lastFailure = '';
        if (!isNew || !reauthenticates) continue;
        this.#log.info('found new credentials');
        this.#outdated.abort();
      } catch (error) {
        if (!isExpected(error)) throw error;
        if (error.message !== lastFailure) this.#log.warn('failed to check for new credentials', { error });
        lastFailure = error.message;
      }
    }
  }

  async #login(signal: AbortSignal): Promise<Lease | undefined> {
    const { type, exitOnError } = this.#method;
    const { metrics } = this.#world;
    try {
      this.#log.info('logging in', { method: type });
      const lease = await this.#tryLogin(signal);
      this.#backoff.reset();
      metrics.count('{kind}.auth.success');
      return lease;
    } catch (error) {
      if (signal.aborted) return undefined;
      if (!isExpected(error)) throw error;
      metrics.count('{kind}.auth.failure');
      metrics.isAuthenticated = false;
      if (exitOnError) throw error;
      const pauseMs = this.#backoff.next();
      this.#log.error('login failed; retrying', { error, pauseSeconds: pauseMs / 1000 });
      await pause(this.#world.clock, pauseMs, signal);
      return undefined;
    }
  }

  async #tryLogin(signal: AbortSignal): Promise<Lease> {
    const { type, wrapTtl, reauthenticates, pollSeconds } = this.#method;
    if (reauthenticates && pollSeconds !== undefined) this.#credentials = await this.#files.current(this.#client);
    const config = await this.#files.read(this.#client);
    const answer =
      type === 'token_file' ? await lookUp(this.#client, config.token ?? '') : await this.#ask(config, signal);
    if (wrapTtl !== undefined) return this.#wrapped(answer);
    return this.#accept(answer);
  }

  async #goOnWith(token: string): Promise<Lease | undefined> {
    try {
      return this.#accept(await lookUp(this.#client, token));
    } catch (error) {
      if (!isExpected(error)) throw error;
      this.#log.info('the token in the persistent cache is no longer valid', { error });
      return undefined;
    }
  }

  #accept(answer: ApiResponse | undefined): Lease {
    const auth = answer?.auth;
    if (auth?.mfa_requirement) throw new LoginError('the login requires MFA, which the agent does not support');
    if (!auth?.client_token) throw new LoginError('the login response contains no token');
    this.#log.info('logged in', { leaseSeconds: auth.lease_duration, renewable: auth.renewable });
    this.#current = auth.client_token;
    this.#doubted = Promise.withResolvers<void>();
    this.#onToken({ text: auth.client_token, isWrapped: false });
    return { token: auth.client_token, seconds: auth.lease_duration, isRenewable: auth.renewable };
  }

  async #ask(config: Readonly<Record<string, string>>, signal: AbortSignal): Promise<ApiResponse | undefined> {
    const { type, mountPath, wrapTtl = '' } = this.#method;
    const method = await this.#world.loginMethod(type);
    if (!method) throw new LoginError(`unknown auth method "${type}"`);
    return method.login({
      path: mountPath ?? method.defaultPath,
      apiUrl: this.#client.apiUrl,
      config,
      env: this.#world.env,
      mayAsk: false,
      signal,
      askHidden: () =>
        Promise.reject(new LoginError('a required credential is missing, and the agent cannot prompt for it')),
      // A person has to act on it, so it shows at the level that most agents run with.
      tell: (text) => this.#log.warn(text.trim().replace(/\s+/g, ' ')),
      // The address for that person is ours to read: only the token is wrapped.
      send: (request) =>
        this.#client.send({ ...request, token: '', wrapTtl: request.path.endsWith('/oidc/auth_url') ? '' : wrapTtl }),
    });
  }

  /** A wrapped token is not ours to renew: the next one is fetched before the wrapping ends. */
  #wrapped(answer: ApiResponse | undefined): Lease {
    const wrap = answer?.wrap_info;
    if (!wrap) throw new LoginError('the server did not wrap the token');
    this.#onToken({ text: JSON.stringify(wrap), isWrapped: true });
    return { token: '', seconds: wrap.ttl, isRenewable: false };
  }

  /** Comes back when another login is due. */
  async #keep(first: Lease, signal: AbortSignal): Promise<void> {
    let { seconds, isRenewable } = first;
    const sinceMs = this.#world.clock.monotonicMs();
    for (;;) {
      const part = isRenewable ? RENEWED_AFTER : REPLACED_AFTER;
      const isGood = await this.#isGoodFor(
        seconds === 0 ? Number.POSITIVE_INFINITY : seconds * part * 1000,
        first,
        signal,
      );
      if (signal.aborted) return;
      if (!isGood) return this.#afterLoss(sinceMs, signal);
      this.#losses.reset();
      if (!isRenewable) return;
      const answer = await renewWithin(
        (seconds * (1 - part) * 1000) / 2,
        {
          ask: () => this.#client.send({ method: 'PUT', path: 'auth/token/renew-self', body: {}, token: first.token }),
          pause: (delayMs) => pause(this.#world.clock, delayMs, signal),
        },
        this.#world,
      );
      const renewed = answer?.auth;
      if (!renewed || renewed.lease_duration < first.seconds * SHORTENED) return;
      ({ lease_duration: seconds, renewable: isRenewable } = renewed);
      this.#log.debug('the token was renewed', { leaseSeconds: seconds });
    }
  }

  /** One lost token is replaced at once. A role whose tokens are all refused would make them without end. */
  async #afterLoss(sinceMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#world;
    if (clock.monotonicMs() - sinceMs > this.#method.maxBackoffSeconds * 1000) this.#losses.reset();
    const pauseMs = this.#losses.next();
    if (this.#losses.failures === 1 || signal.aborted) return;
    this.#log.error(
      'new token was rejected again: it must have no use limit (token_num_uses) and be allowed to read auth/token/lookup-self',
      {
        pauseSeconds: pauseMs / 1000,
      },
    );
    await pause(clock, pauseMs, signal);
  }

  async #isGood(token: string): Promise<boolean> {
    this.#doubted = Promise.withResolvers<void>();
    try {
      await this.#client.send({ method: 'GET', path: 'auth/token/lookup-self', token });
      return true;
    } catch (error) {
      if (!isExpected(error)) throw error;
      const isGone = error instanceof ApiError && error.status === 403;
      if (isGone) this.#log.warn('the token is no longer valid');
      return !isGone;
    }
  }

  /** Waits, and asks about the token whenever it is doubted. @returns false where it is gone, or all is aborted */
  async #isGoodFor(delayMs: number, { token }: Lease, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#world;
    const dueMs = clock.monotonicMs() + delayMs;
    // Doubts do not put the renewal off: some client may be refused all the time.
    for (let leftMs = delayMs; leftMs > 0; leftMs = dueMs - clock.monotonicMs()) {
      const isDoubted = await this.#isDoubtedWithin(leftMs, signal);
      if (signal.aborted || (isDoubted && !(await this.#isGood(token)))) return false;
    }
    return true;
  }

  async #isDoubtedWithin(delayMs: number, signal: AbortSignal): Promise<boolean> {
    const done = new AbortController();
    const waited = pause(this.#world.clock, delayMs, AbortSignal.any([signal, done.signal]));
    try {
      return await Promise.race([this.#doubted.promise.then(() => true), waited.then(() => false)]);
    } finally {
      done.abort();
    }
  }
}

/** A token that somebody else keeps in a file: how long it lives is asked. */
async function lookUp(client: ApiClient, token: string): Promise<ApiResponse> {
  const answer = await client.send({ method: 'GET', path: 'auth/token/lookup-self', token });
  const { ttl, renewable, expire_time: end } = answer?.data ?? {};
  // In its last second a token has the ttl of one that never ends.
  const seconds = Math.max(Number(ttl ?? 0), end ? 1 : 0);
  const auth = { client_token: token, lease_duration: seconds, renewable: renewable === true };
  return { auth: auth as NonNullable<ApiResponse['auth']> };
}
