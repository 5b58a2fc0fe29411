import type { MountContext } from '@coffer/sdk';
import { isAccepted } from './credential-check.ts';
import type { Authenticate } from './credential-check.ts';

const RETRY_MS_MAX = 300_000;

/** Chooses between a configured credential and its fallbacks, with few failed logins: they can lock an account. */
export class CredentialChoice<C> {
  readonly configured: C;
  readonly fallbacks: readonly C[];
  readonly #mount: MountContext;
  readonly #authenticate: Authenticate<C>;
  readonly #sinceMs: number;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #accepted: C | undefined;
  #isConfirmed = false;
  #choosing: Promise<C | undefined> | undefined;

  constructor(mount: MountContext, authenticate: Authenticate<C>, configured: C, fallbacks: readonly C[]) {
    this.configured = configured;
    this.fallbacks = fallbacks;
    this.#mount = mount;
    this.#authenticate = authenticate;
    this.#sinceMs = mount.clock.monotonicMs();
  }

  /** The configured credential works, and the fallbacks are no longer needed. */
  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /**
   * The one that the server last accepted, if any. Concurrent calls share their logins.
   *
   * @param isFinal whether a login with the configured credential confirms it
   */
  choose(isFinal: boolean): Promise<C | undefined> {
    return (this.#choosing ??= this.#tryEach(isFinal).finally(() => (this.#choosing = undefined)));
  }

  async #tryEach(isFinal: boolean): Promise<C | undefined> {
    const { configured, fallbacks } = this;
    if (this.#isConfirmed) return configured;
    const nowMs = this.#mount.clock.monotonicMs();
    const isRetry = nowMs >= this.#retryAtMs;
    // The interval doubles.
    if (isRetry) this.#retryAtMs = nowMs + Math.min(nowMs - this.#sinceMs, RETRY_MS_MAX);
    const last = this.#accepted ?? configured;
    for (const candidate of new Set([isRetry ? configured : last, last, configured, ...fallbacks])) {
      if (!(await isAccepted(this.#mount, this.#authenticate, candidate))) continue;
      if (isRetry && candidate !== configured)
        this.#mount.log.warn('the configured root credential does not work; using the one that it replaced');
      this.#isConfirmed = isFinal && candidate === configured;
      return (this.#accepted = candidate);
    }
    return this.#accepted;
  }
}
