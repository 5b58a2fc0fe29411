import { keepLease, pause } from '@coffer/agent/leases';
import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { messageOf, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { authOf } from '../token-login.ts';
import { revokeLease } from './revoke-lease.ts';
import { isInvalidToken } from './environment-path.ts';
import type { ReadSecret } from './secret-cache.ts';

/** The agent's defaults. */
const TIMING = { staticIntervalSeconds: 300, renewalThreshold: 0.9 };
const TIMEOUT_MS = 10_000;

/** Renews a program's dynamic credentials, and the token that they end with, and revokes the credentials. */
export class Credentials {
  #client: ApiClient;
  readonly #warn: (text: string) => void;
  readonly #stop = new AbortController();
  readonly #secrets = new Set<ReadSecret>();
  #revocations: Promise<unknown> = Promise.resolve();
  #tokenRenewal: Promise<void> | undefined;

  /** @param renewsToken false for a token that is meant to expire */
  constructor({ settings }: ApiClient, warn: (text: string) => void, renewsToken = true) {
    // These requests can be repeated, which carries them over a failover.
    this.#client = new ApiClient({ ...settings, timeoutMs: TIMEOUT_MS, retriesMax: Math.max(settings.retriesMax, 2) });
    this.#warn = warn;
    if (!renewsToken) this.#tokenRenewal = Promise.resolve();
  }

  /** @param onExpiring is called when the secret should be replaced */
  add(secret: ReadSecret, onExpiring: () => void): void {
    this.#secrets.add(secret);
    if (secret.response.lease_id) this.renewToken();
    void this.#renew(secret.path, secret.response, () => this.#secrets.has(secret), onExpiring);
  }

  get leaseIds(): readonly string[] {
    return [...this.#secrets].flatMap(({ response }) => response.lease_id || []);
  }

  /** The current credentials are no longer renewed, and will not be revoked. */
  release(): void {
    this.#secrets.clear();
  }

  /** Those whose leases the server no longer has: they or their token were revoked, or the machine has slept. */
  async ended(): Promise<readonly ReadSecret[]> {
    const ended: ReadSecret[] = [];
    for (const secret of this.#secrets) {
      const { lease_id } = secret.response;
      try {
        if (lease_id) await this.#client.send({ method: 'PUT', path: 'sys/leases/lookup', body: { lease_id } });
      } catch (error) {
        // Of any other failure, the next renewal warns.
        if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
        if (error instanceof ApiError && (error.status === 400 || isInvalidToken(error))) ended.push(secret);
      }
    }
    return ended;
  }

  /** @returns whether it is another one than before */
  useToken(token: string): boolean {
    if (token === this.#client.settings.token) return false;
    this.#client = new ApiClient({ ...this.#client.settings, token });
    this.#tokenRenewal = this.#renewToken();
    return true;
  }

  /** Starts to renew the token, unless that has been done. */
  renewToken(): void {
    this.#tokenRenewal ??= this.#renewToken();
  }

  /** Revokes all but the newest credentials of each path. */
  revokeReplaced(): void {
    const newest = new Map([...this.#secrets].map((secret) => [secret.path, secret]));
    for (const secret of this.#secrets) if (newest.get(secret.path) !== secret) this.#revoke(secret);
  }

  /** Ends the renewals, and revokes all credentials. Each failure is a warning. */
  async close(): Promise<void> {
    this.#stop.abort();
    for (const secret of this.#secrets) this.#revoke(secret);
    await this.#revocations;
  }

  #revoke(secret: ReadSecret): void {
    this.#secrets.delete(secret);
    const id = secret.response.lease_id;
    if (!id) return;
    const revocation = revokeLease(this.#client, id).then((reason) => {
      if (reason !== undefined)
        this.#warn(`The lease ${id} may still be valid, because its revocation failed: ${reason}`);
    });
    this.#revocations = Promise.all([this.#revocations, revocation]);
  }

  async #renewToken(): Promise<void> {
    // An agent in between renews its own.
    const { token } = this.#client.settings;
    if (token === undefined) return;
    try {
      const response = await this.#client.send({ method: 'GET', path: 'auth/token/lookup-self' });
      const auth = authOf(token, response?.data ?? {});
      if (auth.lease_duration === 0) return;
      await this.#renew(
        'the token',
        { auth },
        () => token === this.#client.settings.token,
        () => this.#warn('The token cannot be renewed further, and its leases end with it. Log in again.'),
      );
    } catch (error) {
      if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
      this.#warn(`The token will not be renewed, because its lookup failed: ${error.message}`);
    }
  }

  async #renew(name: string, response: ApiResponse, isInUse: () => boolean, onExpiring: () => void): Promise<void> {
    const { signal } = this.#stop;
    const warn: Log['warn'] = (_, fields) => this.#warn(`Error renewing ${name}: ${messageOf(fields?.error)}`);
    // The server warns of each renewal that the maximum TTL has shortened.
    const client = new ApiClient({ ...this.#client.settings, onWarnings: undefined });
    await keepLease(
      response,
      TIMING,
      { clock: systemClock, random: systemRandom, log: { ...silentLog, warn } },
      { client: () => client, pause: async (delayMs) => (await pause(systemClock, delayMs, signal)) && isInUse() },
    );
    if (!signal.aborted && isInUse()) onExpiring();
  }
}
