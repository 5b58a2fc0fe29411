import { pause } from '@coffer/agent/leases';
import { Backoff, systemClock } from '@coffer/kernel';
import { CommandError } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { SetupError, fromEnvironment } from '../http-flags.ts';
import { withoutRepeats } from '../output/without-repeats.ts';
import { Credentials } from './credentials.ts';
import { readVariables } from './read-variables.ts';
import type { Variables } from './read-variables.ts';
import type { RunOptions } from './run-options.ts';
import { LoginNeeded, SecretCache } from './secret-cache.ts';
import type { ReadSecret } from './secret-cache.ts';

/** In intervals of `-watch`. */
const BACKOFF_MAX = 6;

export const changedNames = (before: Variables, after: Variables): readonly string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter((name) => before.get(name) !== after.get(name));

/** The secrets of one `coffer run`, from the first read to the revocation. */
export class ProgramSecrets {
  readonly #options: RunOptions;
  readonly #warn: (text: string) => void;
  readonly #cache: SecretCache;
  readonly #credentials: Credentials;
  readonly #expiring = new WeakSet<ReadSecret>();
  /** Undefined if the environment has chosen the token: the stored login may be somebody else's. */
  readonly #helper: CommandContext['helper'] | undefined;
  readonly #revokeToken: (() => Promise<void>) | undefined;
  #wake = new AbortController();
  #isClosed = false;
  readonly #warnOnce = withoutRepeats((text) => this.#warn(text));

  /** @param revokeToken for a token that ends with the program, and takes its leases with it */
  constructor(
    context: Pick<CommandContext, 'client' | 'probe' | 'print' | 'helper' | 'env'>,
    options: RunOptions,
    revokeToken?: () => Promise<void>,
  ) {
    this.#options = options;
    this.#revokeToken = revokeToken;
    const given = fromEnvironment(context.env, 'TOKEN');
    this.#helper = given && given === context.client.settings.token ? undefined : context.helper;
    this.#warn = (text) => context.print.error(`coffer run: WARNING! ${text}`);
    this.#credentials = new Credentials(context.probe, this.#warn, revokeToken === undefined);
    this.#cache = new SecretCache(context, (secret) => {
      if (!secret.isStatic) this.#credentials.add(secret, () => this.#onExpiring(secret));
    });
  }

  /** @throws CommandError */
  read(): Promise<Variables> {
    this.#cache.evict((secret) => secret.isStatic || this.#expiring.has(secret));
    return readVariables(this.#options, this.#cache, this.#warnOnce);
  }

  /**
   * Waits for other values than those that the program runs with. A failed read is no change.
   *
   * @returns undefined without `-watch`, and after `close`
   */
  async nextChange(current: Variables): Promise<Variables | undefined> {
    const intervalMs = this.#options.watchIntervalMs;
    if (intervalMs === undefined) return undefined;
    this.#credentials.renewToken();
    this.#credentials.revokeReplaced();
    const backoff = new Backoff(intervalMs, intervalMs * BACKOFF_MAX);
    for (let failure: string | undefined; ;) {
      await pause(systemClock, failure === undefined ? intervalMs : backoff.next(), this.#wake.signal);
      if (this.#isClosed) return undefined;
      this.#wake = new AbortController();
      for (const secret of await this.#credentials.ended()) this.#expiring.add(secret);
      try {
        const next = await this.read();
        if (changedNames(current, next).length > 0) return next;
        failure = undefined;
        backoff.reset();
      } catch (error) {
        if (!(error instanceof CommandError)) throw error;
        const reason = error instanceof LoginNeeded ? await this.#followLogin(error) : error.message;
        if (reason && reason !== failure) this.#warn(`The program keeps its current values. ${reason}`);
        failure = reason;
      }
    }
  }

  /** Switches to a newer stored login. @returns what to tell the user if there is none */
  async #followLogin({ message }: LoginNeeded): Promise<string | undefined> {
    if (!this.#helper) return `${message} Then unset or replace VAULT_TOKEN, and start again.`;
    try {
      const token = (await this.#helper()).get();
      if (!token || !this.#credentials.useToken(token)) return message;
      this.#cache.useToken(token);
      return undefined;
    } catch (error) {
      if (error instanceof SetupError) return error.message;
      throw error;
    }
  }

  get leaseIds(): readonly string[] {
    return this.#credentials.leaseIds;
  }

  /** Whether `close` has anything to revoke. */
  get needsCleanup(): boolean {
    return this.leaseIds.length > 0 || this.#revokeToken !== undefined;
  }

  get canKeepLeases(): boolean {
    return this.leaseIds.length > 0 && this.#revokeToken === undefined;
  }

  /** `close` then leaves the current credentials to expire. */
  keepLeases(): void {
    for (const id of this.leaseIds) this.#warn(`The lease ${id} is kept, but no longer renewed.`);
    this.#credentials.release();
  }

  /** Revokes the dynamic credentials. @throws as `revokeToken` */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#wake.abort();
    await this.#cache.close();
    if (this.#revokeToken) this.#credentials.release();
    await this.#credentials.close();
    await this.#revokeToken?.();
  }

  #onExpiring(secret: ReadSecret): void {
    this.#expiring.add(secret);
    this.#wake.abort();
    // Credentials are meant to expire with a token that ends with the program.
    if (this.#revokeToken) return;
    if (this.#options.watchIntervalMs === undefined && secret.response.lease_id)
      this.#warn(`The credentials of ${secret.path} cannot be renewed further. Start again, or use -watch.`);
  }
}
