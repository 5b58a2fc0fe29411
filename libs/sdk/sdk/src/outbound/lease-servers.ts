import type { RequestContext } from '../context.ts';
import type { MountContext } from '../engine.ts';
import { RequestError, badRequest } from '../errors.ts';
import { DERIVED, DERIVED_KEPT } from '../record-kinds.ts';
import type { RecordKinds } from '../record-kinds.ts';
import type { SecretGrant } from '../secret-type.ts';
import type { ReadableView } from '../storage-view.ts';
import { FormerConfigs, usableCopies } from './former-configs.ts';
import { FORMER_CONFIGS, keepFormerConfigs } from './kept-config.ts';
import {
  DEFAULT_CONNECTION,
  firstServers,
  removedCredentials,
  revokeOnServer,
  warnUnconfirmed,
} from './lease-server.ts';
import type { RevokedCredential } from './lease-server.ts';

/** How a mount's configuration `C` leads to the server that has the credentials of its leases. */
export interface LeaseServersSpec<C> {
  /** Reads the current configuration. `name` matters only if the mount has several connections. */
  readonly configured: (view: ReadableView, name: string) => Promise<C | undefined> | C | undefined;
  /** As leases store it; see `LeaseServer`. */
  readonly serverOf: (config: C) => string | undefined;
  /** The error of a revocation without any configuration. The default names `config`. */
  readonly notConfigured?: (name: string) => RequestError;
  /** Whether the server cannot look credentials up, so that an error may only mean that it does not have one. */
  readonly isOpaque?: (config: C) => boolean;
  /** A credential cannot be copied to another server, so its own server's word is final. */
  readonly hasNoReplicas?: true;
  /** The connection that a lease needs, if the mount has several, or if some leases need none. */
  readonly connectionOf?: (internal: SecretGrant['internal']) => string | undefined;
}

/** What one attempt to remove a credential must know. */
export interface RemovalAttempt {
  /** The credential may have been created elsewhere, so the result counts. */
  readonly mayHaveMoved: boolean;
  /** If this server does not have the credential, nothing must be changed there. */
  readonly skipsMissing: boolean;
}

/** Removes a credential from a server. It returns whether the credential existed, or undefined if that is unknown. */
type Remove<C> = (route: ServerRoute<C>, attempt: RemovalAttempt) => Promise<boolean | undefined>;

interface LeasedCredential<C> extends Omit<RevokedCredential, 'isOtherInstance'> {
  /** Whether a configuration leads to the very process that created it; undefined if that cannot be told. */
  readonly isSameInstance?: (config: C) => Promise<boolean | undefined>;
}

type Revocation = Pick<RequestContext, 'view' | 'warn' | 'leaseIssuedMs'>;

/** One configuration that leads to a server. */
export interface ServerRoute<C> {
  readonly config: C;
  readonly server: string | undefined;
  /** The configuration is a copy, so no client for it should stay open. */
  readonly isFormer: boolean;
}

interface Outcome {
  readonly result?: boolean | undefined;
  readonly error?: RequestError;
}

/** What a mount with `LeaseServers` stores for them. */
export const LEASE_SERVER_RECORDS: RecordKinds = {
  [FORMER_CONFIGS]: { ...DERIVED, keep: keepFormerConfigs },
  [firstServers.prefix]: DERIVED,
  [removedCredentials.prefix]: DERIVED_KEPT,
};

/** Revokes credentials where they are, also after their configuration was deleted or pointed to another server. */
export class LeaseServers<C> {
  readonly copies: FormerConfigs<C>;
  readonly #mount: MountContext;
  readonly #spec: LeaseServersSpec<C>;

  constructor(mount: MountContext, spec: LeaseServersSpec<C>) {
    this.#mount = mount;
    this.#spec = spec;
    this.copies = new FormerConfigs(mount, {
      prefix: FORMER_CONFIGS,
      nameOf: spec.connectionOf ?? (() => DEFAULT_CONNECTION),
      configuredServer: async (name) => (await this.#current(name))?.server,
    });
  }

  /** Whether a write takes the configuration away from its server. @param after undefined for a deletion */
  isLeaving(before: C, after: C | undefined): boolean {
    return after === undefined || this.#spec.serverOf(before) !== this.#spec.serverOf(after);
  }

  /** Keeps a hidden copy of a configuration for its leases. */
  keep({ view, nowMs }: Pick<RequestContext, 'view' | 'nowMs'>, config: C, name = DEFAULT_CONNECTION): Promise<void> {
    return this.copies.keep(view, name, { config, server: this.#spec.serverOf(config), keptMs: nowMs });
  }

  /**
   * Call it with each write and deletion of the configuration.
   *
   * @param after undefined for a deletion
   * @param fallbacks `before` with the other credentials that may be the valid ones
   */
  async record(
    context: RequestContext,
    before: C | undefined,
    after: C | undefined,
    fallbacks: readonly C[] = [],
  ): Promise<void> {
    if (before === undefined || !this.isLeaving(before, after)) return;
    for (const config of [...fallbacks, before]) await this.keep(context, config);
  }

  /**
   * For a cloud, whose credentials do not show which account they lead to: has `work` done with the current
   * configuration, and then with each copy that the lease may use, until it returns true.
   *
   * @throws RequestError the first one, if no attempt has returned true
   */
  async tryEach(context: Revocation, work: (route: ServerRoute<C>) => Promise<boolean>): Promise<boolean> {
    const errors: RequestError[] = [];
    for (const route of await this.#routes(DEFAULT_CONNECTION, { issuedMs: context.leaseIssuedMs ?? 0 })) {
      const { result, error } = await outcomeOf(work(route));
      if (result) return true;
      if (error) errors.push(error);
    }
    if (errors[0]) throw errors[0];
    return false;
  }

  /**
   * The newest configuration that leads to a server, or else the newest of all. It serves rollbacks.
   *
   * @throws RequestError if there is none
   */
  async newest(server: string | undefined, name = DEFAULT_CONNECTION): Promise<ServerRoute<C>> {
    const routes = await this.#routes(name, { server, issuedMs: 0 });
    const route = routes.find((one) => one.server === server) ?? routes[0];
    if (!route) throw this.#notConfigured(name);
    return route;
  }

  /**
   * Removes a credential from the server that created it, and from the one that has taken its place, which may be a
   * replica. It warns if the credential may remain.
   *
   * @throws RequestError if the credential remains, and another attempt or configuration can remove it
   */
  async revoke(context: Revocation, credential: LeasedCredential<C>, remove: Remove<C>): Promise<void> {
    const { connection = DEFAULT_CONNECTION } = credential;
    const routes = await this.#routes(connection, { server: credential.server, issuedMs: context.leaseIssuedMs ?? 0 });
    const servers = Map.groupBy(routes, ({ server }) => server);
    const [latest, ...earlier] = servers.values();
    if (!latest) throw this.#notConfigured(connection);
    const origin = servers.get(credential.server ?? routes.at(-1)?.server);
    if (!origin || origin === latest)
      return firstAccepted(latest, (route) => this.#revokeAt(route, context, credential, remove));
    if (this.#spec.hasNoReplicas) {
      const routesInTurn = [...origin, ...latest];
      return firstAccepted(routesInTurn, (route) => this.#revokeAt(route, context, credential, remove));
    }
    const between = earlier.filter((one) => one !== origin);
    await this.#revokeMoved({ latest, between, origin }, context, credential, remove);
  }

  async #revokeAt(
    route: ServerRoute<C>,
    context: Revocation,
    credential: LeasedCredential<C>,
    remove: Remove<C>,
  ): Promise<void> {
    const isSameInstance = await credential.isSameInstance?.(route.config);
    const address = isSameInstance ? credential.server : route.server;
    const revoked = { ...credential, isOtherInstance: isSameInstance === false };
    await revokeOnServer(this.#mount, context, revoked, address, (mayHaveMoved) =>
      remove(route, { mayHaveMoved, skipsMissing: false }),
    );
  }

  /** The failure of one server must not leave the credential valid on the other, so both are asked in any case. */
  async #revokeMoved(
    { latest, between, origin }: MovedRoutes<C>,
    context: Revocation,
    credential: LeasedCredential<C>,
    remove: Remove<C>,
  ): Promise<void> {
    const mount = this.#mount;
    const key = encodeURIComponent(credential.name);
    const wasRemoved = async (): Promise<boolean> => removedCredentials.has(mount.view, key);
    const attempt = async (routes: readonly ServerRoute<C>[], skipsMissing: boolean): Promise<Outcome> => {
      const outcome = await outcomeOf(
        firstAccepted(routes, (route) => remove(route, { mayHaveMoved: true, skipsMissing })),
      );
      if (outcome.result) await mount.transact((view) => removedCredentials.put(view, key, true));
      return outcome;
    };
    const isSameInstance = (routes: readonly ServerRoute<C>[]): Promise<Outcome> =>
      outcomeOf(firstAccepted(routes, async ({ config }) => credential.isSameInstance?.(config)));

    const probe = await isSameInstance(latest);
    if (probe.result) return firstAccepted(latest, (route) => this.#revokeAt(route, context, credential, remove));
    const atLatest = probe.error ? probe : await attempt(latest, true);
    const atOrigin = await attempt(origin, await wasRemoved());
    for (const routes of between) if (!(await wasRemoved())) await attempt(routes, true);

    const { name } = credential;
    const isFound = await wasRemoved();
    const unconfirmed = (routes: readonly ServerRoute<C>[], { message }: RequestError): string =>
      `"${name}" may still be valid on ${routes[0]?.server ?? 'another server'} (${message})`;
    if (atOrigin.error) {
      const text = unconfirmed(origin, atOrigin.error);
      const isRevokedElsewhere = isFound || (!atLatest.error && atLatest.result === undefined);
      if (atLatest.error || !isRevokedElsewhere) throw originFailure(text, atOrigin.error);
      warnUnconfirmed(mount, context, `${text}. It was revoked at the new address, which suffices if the server moved`);
    } else if (atLatest.error) {
      const canRetry = latest.some(({ config, isFormer }) => !isFormer && !this.#spec.isOpaque?.(config));
      if (canRetry) throw atLatest.error;
      warnUnconfirmed(mount, context, `${unconfirmed(latest, atLatest.error)}, if that is a copy of its server`);
    } else if (!isFound && atOrigin.result === false) {
      const isCertain = credential.server !== undefined && (await isSameInstance(origin)).result !== false;
      if (!isCertain) warnUnconfirmed(mount, context, `"${name}" was not found, and may still be valid elsewhere`);
    }
    removedCredentials.delete(context.view, key);
  }

  #notConfigured(name: string): RequestError {
    return this.#spec.notConfigured?.(name) ?? badRequest('the mount is not configured: write config first');
  }

  async #current(name: string): Promise<ServerRoute<C> | undefined> {
    const config = await this.#spec.configured(this.#mount.view, name);
    return config === undefined ? undefined : { config, server: this.#spec.serverOf(config), isFormer: false };
  }

  /** Returns the configurations that a lease may use, newest first. */
  async #routes(name: string, lease: Parameters<typeof usableCopies>[1]): Promise<readonly ServerRoute<C>[]> {
    const current = await this.#current(name);
    const copies = usableCopies(await this.copies.list(name), lease, current?.server);
    // A copy that a restore has made names no server.
    const former = copies.map(({ config, server = this.#spec.serverOf(config) }) => ({
      config,
      server,
      isFormer: true,
    }));
    return current ? [current, ...former] : former;
  }
}

/** The routes to the servers that a connection has had since a lease was issued. */
interface MovedRoutes<C> {
  readonly latest: readonly ServerRoute<C>[];
  readonly between: readonly (readonly ServerRoute<C>[])[];
  readonly origin: readonly ServerRoute<C>[];
}

const originFailure = (text: string, cause: RequestError): RequestError =>
  new RequestError(
    cause.code,
    `${text}. Configure that server again, or remove the credential there and run "lease revoke -force -prefix" for this lease`,
    { cause },
  );

async function outcomeOf(call: Promise<boolean | undefined>): Promise<Outcome> {
  try {
    return { result: await call };
  } catch (error) {
    if (error instanceof RequestError) return { error };
    throw error;
  }
}

/**
 * Tries the routes to one server in turn. The current configuration gives way only if the server itself has refused:
 * after a failed handshake, an attacker could otherwise obtain a copy's weaker TLS settings.
 *
 * @throws the first error
 */
async function firstAccepted<C, T>(
  routes: readonly ServerRoute<C>[],
  work: (route: ServerRoute<C>) => Promise<T>,
): Promise<T> {
  const errors: RequestError[] = [];
  for (const route of routes) {
    try {
      return await work(route);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      errors.push(error);
      if (!route.isFormer && error.code !== 'bad-request') break;
    }
  }
  throw errors[0] ?? new Error('a server has at least one route');
}
