import { ROOT_NAMESPACE, RequestError, isAllowedFrom } from '@coffer/sdk';
import type { Connection, JsonObject, NamespaceRef, Operation, Request } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import { isApproved } from './approvals.ts';
import type { Authorization } from './approvals.ts';
import { isServedWhileLocked } from './declared-effect.ts';
import type { Router } from './mount-table.ts';
import { isWithin } from './namespaces.ts';
import type { Located, NamespaceTree } from './namespaces.ts';
import { needsSudo } from './needs-sudo.ts';
import type { Acl, Decision, PolicyStore } from './policies.ts';
import type { TokenEntry, TokenStore } from './tokens.ts';
import { ordinaryAccessDenial } from './ordinary-access.ts';

/** The client of a request. A `CoreRequestContext` is one. */
export interface Credentials {
  readonly request: Pick<Request, 'token' | 'namespace' | 'path' | 'connection' | 'signal'>;
  /** The token as it was found earlier; it is validated again. Left out: `request.token` is looked up. */
  readonly token?: TokenEntry | undefined;
}

/** What is asked for. A `Request` is one. */
export interface Access extends Located {
  /** `create` or `update`, whichever applies. */
  readonly operation: Operation;
  /** The request's parameters: policies may require or restrict them. */
  readonly data?: JsonObject | undefined;
  readonly wrapTtlSeconds?: number | undefined;
  /** Approvals for a control group. Without enough of them, what needs approval is denied. */
  readonly authorizations?: readonly Authorization[] | undefined;
}

/** An authenticated client with its policies of one moment. Do not keep it across a wait: authorize again. */
export interface Principal {
  readonly token: TokenEntry;
  readonly acl: Acl;
  readonly connection: Pick<Connection, 'chrootNamespace'>;
}

/** The result of a successful authorization. */
export interface Authorized extends Principal {
  readonly decision: Decision;
}

export interface AuthorizerDeps {
  readonly tokens: () => Pick<TokenStore, 'lookup' | 'stillGood'>;
  readonly policies: () => Pick<PolicyStore, 'aclFor'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'refuseClosed'>;
  readonly router: () => Pick<Router, 'route'>;
  readonly transactor: Transactor;
}

const NO_DATA: JsonObject = Object.freeze({});

/**
 * Decides whether a client may do something now. `authorize` is the whole check. A plain request runs its four steps
 * (`requireOpenTo`, `authenticate`, `principalOf`, `decide`) as pipeline stages; whatever acts later or on another path
 * (streams, unwrap, copy, move, search, explain) calls `authorize` at the time of use.
 */
export class Authorizer {
  readonly #deps: AuthorizerDeps;
  #isSealed = false;

  constructor(deps: AuthorizerDeps) {
    this.#deps = deps;
  }

  /** The node was sealed: nothing is authorized from now on. */
  stop(): void {
    this.#isSealed = true;
  }

  /**
   * Checks the seal, the namespace (exists, not locked), the token (not expired or revoked, a batch token's parent, an
   * agent's registration, bound CIDRs), its entity, the listener's chroot, the policies with an agent's ceiling, `sudo`
   * and control groups. Spends no use of the token and writes no audit entry.
   *
   * @param tx a transaction that must not commit if the token is revoked meanwhile
   * @throws RequestError `sealed`, `no-route`, `locked`, `missing-token`, `invalid-token`, `permission-denied`
   */
  async authorize(credentials: Credentials, access: Access, tx?: Transaction): Promise<Authorized> {
    await this.requireOpenTo(credentials, access, tx);
    const principal = await this.principalOf(await this.authenticate(credentials, tx), credentials.request);
    const decision = decide(principal, access, this.#deps.router());
    if (!isGranted(decision, access)) throw new RequestError('permission-denied');
    return { ...principal, decision };
  }

  /** As `requireOpen`, but a valid token from above a lock passes it on the paths that declare so. */
  async requireOpenTo(credentials: Credentials, access: Access, tx?: Transaction): Promise<void> {
    try {
      await this.requireOpen(access);
    } catch (closed) {
      if (!(closed instanceof RequestError && closed.code === 'locked')) throw closed;
      if (!isServedWhileLocked(this.#deps.router().route(access.namespace, access.path)?.path, access)) throw closed;
      const token = await this.authenticate(credentials, tx).catch((error: unknown) => {
        // A locked namespace does not reveal which of its tokens are valid.
        throw error instanceof RequestError ? closed : error;
      });
      await this.requireOpen(access, token.namespace);
    }
  }

  /**
   * @param ignoreLocksBelow see `NamespaceTree.refuseClosed`
   * @throws RequestError `sealed`; `no-route` for a namespace that is gone; `locked`
   */
  async requireOpen(located: Located, ignoreLocksBelow?: NamespaceRef): Promise<void> {
    if (this.#isSealed) throw new RequestError('sealed');
    if (located.namespace.id !== ROOT_NAMESPACE.id)
      await this.#deps.namespaces().refuseClosed(located, ignoreLocksBelow);
  }

  /** @throws RequestError `missing-token`, `invalid-token`; `permission-denied` outside of the bound CIDRs */
  async authenticate(credentials: Credentials, tx?: Transaction): Promise<TokenEntry> {
    const token = await this.#currentToken(credentials, tx);
    if (!token) throw new RequestError('invalid-token');
    if (!isAllowedFrom(credentials.request.connection.remoteAddress, token.boundCidrs))
      throw new RequestError('permission-denied');
    return token;
  }

  /**
   * The policies of an authenticated token. Those of a disabled or deleted entity deny everything.
   *
   * @throws RequestError `invalid-token`, or as `requireOpen`, where the token's own namespace is gone or locked
   */
  async principalOf(token: TokenEntry, request: Credentials['request']): Promise<Principal> {
    const { connection } = request;
    await this.#requireHome(token, request);
    return { token, acl: await this.#deps.policies().aclFor(token, connection.remoteAddress), connection };
  }

  async #currentToken({ request, token }: Credentials, tx: Transaction | undefined): Promise<TokenEntry | undefined> {
    const tokens = this.#deps.tokens();
    // Nothing is stored of an agent's JWT: issuer, registration and ceiling are found by looking it up again.
    if (!token || token.limits) {
      if (!request.token) throw new RequestError('missing-token');
      return tokens.lookup(request.token, token ? { ...request, namespace: token.namespace } : request);
    }
    // Unlike a look-up, this accepts a token whose last use was spent on the request that is being served.
    const isValid = tx
      ? await tokens.stillGood(tx, token)
      : await this.#deps.transactor.run((own) => tokens.stillGood(own, token));
    return isValid ? token : undefined;
  }

  async #requireHome({ namespace }: TokenEntry, request: Located): Promise<void> {
    if (namespace.id === ROOT_NAMESPACE.id) return;
    // A batch token is not stored, so it is not revoked with its namespace.
    const home = await this.#deps.namespaces().byId(namespace.id);
    if (!home) throw new RequestError('invalid-token');
    if (!isWithin(request.namespace, home)) await this.requireOpen({ namespace, path: request.path });
  }
}

/**
 * What the listener's chroot and the policies say. An allowed decision may still name a control group.
 *
 * @param router for what the path requires besides: `sudo`, and `actsAs`
 * @param route the request's route, if it is known already
 */
export function decide(
  { acl, connection }: Principal,
  access: Access,
  router?: Pick<Router, 'route' | 'isLegacy'>,
  route = router?.route(access.namespace, access.path),
): Decision {
  const { namespace, path, operation, data = NO_DATA, wrapTtlSeconds } = access;
  const decision = acl.decide(namespace, path, operation, data, wrapTtlSeconds);
  if (!decision.allowed) return decision;
  if (!namespace.path.startsWith(connection.chrootNamespace ?? ''))
    return denied(decision, "the namespace is outside of the listener's chroot_namespace");
  if (!router || !route?.path || decision.root) return decision;
  if (needsSudo(route.path, operation) && !decision.sudo)
    return denied(decision, 'the path needs the capability "sudo"');
  const reason = ordinaryAccessDenial(acl, access, route, router);
  return reason === undefined ? decision : denied(decision, reason);
}

/**
 * `decide` with control groups, for many paths without `sudo` in a namespace for which the principal has just been
 * authorized, such as the secrets of a search.
 */
export const permits = (principal: Principal, access: Access): boolean => isGranted(decide(principal, access), access);

const isGranted = ({ allowed, controlGroup }: Decision, { authorizations = [] }: Access): boolean =>
  allowed && (!controlGroup || isApproved(controlGroup, authorizations));

const denied = (decision: Decision, reason: string): Decision => ({
  ...decision,
  allowed: false,
  grantingPolicies: [],
  reason,
});
