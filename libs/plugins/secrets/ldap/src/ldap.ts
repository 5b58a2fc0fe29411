import { BoundedCache } from '@coffer/kernel';
import {
  Directory,
  DirectoryError,
  DownServers,
  beforeDeadline,
  bindCredential,
  bindPasswords,
} from '@coffer/ldap-client';
import { FallbackCredentials } from '@coffer/schedule';
import { LeaseServers, RequestError, badRequest, deadlineOf } from '@coffer/sdk';
import type { MountContext, ServerRoute } from '@coffer/sdk';
import { CONFIG, bindNameOf, configOf, configs } from './config.ts';
import type { Config } from './config.ts';

/**
 * Results of RFC 4511 that may be others next time: time limit, administrative limit, busy, unavailable, and what no
 * server has said (200 and more).
 */
const PASSING = new Set([3, 11, 51, 52]);

const REFUSED_MAX = 10_000;

type Work<T> = (directory: Directory, config: Config, signal: AbortSignal) => Promise<T>;

/** A mount of the engine: what its paths share. */
export class Ldap {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<Config>;
  /**
   * Ids of users whom the directory has refused to make: an entry of that name is another's, and stays. Kept for the
   * second undo, too.
   */
  readonly refused = new BoundedCache<string, true>(REFUSED_MAX);
  /** IDs of check-outs whose password was replaced in a former directory: a revocation may run again. */
  readonly lockedOut = new BoundedCache<string, true>(REFUSED_MAX);
  readonly servers: LeaseServers<Config>;
  readonly #down: DownServers;
  readonly #former: Config | undefined;

  /** @param former a copy of a configuration, to use in place of the stored one */
  constructor(mount: MountContext, former?: Config) {
    this.mount = mount;
    this.#former = former;
    this.servers = new LeaseServers(mount, {
      configured: async (view) => configs.get(view, CONFIG),
      serverOf: ({ directory }) => directory.url,
    });
    this.fallbacks = new FallbackCredentials(mount, bindCredential(configs, CONFIG, bindNameOf));
    this.#down = new DownServers(mount.clock);
  }

  /** The mount as it works with the current or a former configuration. */
  through({ config, isFormer }: ServerRoute<Config>): Ldap {
    return isFormer ? new Ldap(this.mount, config) : this;
  }

  /** @throws RequestError where nothing is configured */
  async config(): Promise<Config> {
    return this.#former ?? this.fallbacks.resolve(await configOf(this.mount.view));
  }

  /**
   * Has the directory do something as binddn.
   *
   * @param deadlineMs of a request whose own signal this is
   * @throws RequestError `bad-request` where it refuses, `outside-failed` where it is away or does not let binddn in
   */
  ask<T>(signal: AbortSignal, work: Work<T>, deadlineMs = deadlineOf(signal)): Promise<T> {
    return this.#connect(signal, work, deadlineMs, true);
  }

  /** The same without a bind, for the accounts of a self-managed mount, which bind themselves. */
  unbound<T>(signal: AbortSignal, work: Work<T>, deadlineMs = deadlineOf(signal)): Promise<T> {
    return this.#connect(signal, work, deadlineMs, false);
  }

  async #connect<T>(
    signal: AbortSignal,
    work: Work<T>,
    deadlineMs: ReturnType<typeof deadlineOf>,
    binds: boolean,
  ): Promise<T> {
    const config = await this.config();
    if (binds && config.isSelfManaged)
      throw badRequest('the mount is self_managed: it has no bind account, and serves only static roles');
    try {
      return await beforeDeadline(this.mount.clock, { signal, deadlineMs }, async (limited) => {
        const until = AbortSignal.any([limited, this.mount.signal]);
        const directory = await Directory.connect(
          config.directory,
          until,
          this.#down,
          binds ? (one) => this.#bind(one, config) : undefined,
        );
        const leave = directory.follow(limited);
        try {
          return await work(directory, config, until);
        } finally {
          leave();
          directory.close();
        }
      });
    } catch (error) {
      throw error instanceof DirectoryError ? toldToClient(error) : error;
    }
  }

  async #bind(directory: Directory, config: Config): Promise<void> {
    let refusal: DirectoryError | undefined;
    for (const password of bindPasswords(config, this.mount.clock.nowMs())) {
      try {
        await directory.bind(bindNameOf(config), password);
        return;
      } catch (error) {
        if (!(error instanceof DirectoryError && error.isRefusal)) throw error;
        refusal ??= error;
      }
    }
    throw new RequestError('outside-failed', `LDAP bind as binddn failed: ${refusal?.message ?? ''}`, {
      cause: refusal,
    });
  }
}

function toldToClient(error: DirectoryError): RequestError {
  const mayPass = error.code >= 200 || PASSING.has(error.code);
  return new RequestError(mayPass ? 'outside-failed' : 'bad-request', error.message, { cause: error });
}
