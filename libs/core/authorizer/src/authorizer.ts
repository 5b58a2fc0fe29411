import type {
  Access,
  Authorized,
  Authorizer,
  Credentials,
  Decision,
  Located,
  NamespaceTree,
  PolicyStore,
  Principal,
  Router,
  TokenEntry,
  TokenStore,
} from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError, isAllowedFrom } from '@coffer/sdk';
import type { JsonObject, NamespaceRef } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import { isApproved } from './approvals.ts';
import { missingMfa } from './conditions.ts';
import { isServedWhileLocked } from './declared-effect.ts';
import { isWithin } from '@coffer/core-router';
import { needsSudo } from './needs-sudo.ts';
import { ordinaryAccessDenial } from './ordinary-access.ts';

export interface AuthorizerDeps {
  readonly tokens: () => Pick<TokenStore, 'lookup' | 'stillGood'>;
  readonly policies: () => Pick<PolicyStore, 'aclFor'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'refuseClosed'>;
  readonly router: () => Pick<Router, 'route'>;
  readonly transactor: Transactor;
}

const NO_DATA: JsonObject = Object.freeze({});

/** Authorizes by the stored tokens, policies and namespaces. */
export class PolicyAuthorizer implements Authorizer {
  readonly #deps: AuthorizerDeps;
  #isSealed = false;

  constructor(deps: AuthorizerDeps) {
    this.#deps = deps;
  }

  stop(): void {
    this.#isSealed = true;
  }

  async authorize(credentials: Credentials, access: Access, tx?: Transaction): Promise<Authorized> {
    await this.requireOpenTo(credentials, access, tx);
    const principal = await this.principalOf(await this.authenticate(credentials, tx), credentials.request);
    const decision = decide(principal, access, this.#deps.router());
    if (!isGranted(decision, access)) throw new RequestError('permission-denied');
    return { ...principal, decision };
  }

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
      // A grant by the locked namespace's own groups does not come from above the lock.
      const principal = await this.principalOf(token, credentials.request);
      const { allowed, policyNamespace } = decide(principal, access, this.#deps.router());
      if (allowed && policyNamespace) await this.requireOpen(access, policyNamespace);
    }
  }

  async requireOpen(located: Located, ignoreLocksBelow?: NamespaceRef): Promise<void> {
    if (this.#isSealed) throw new RequestError('sealed');
    if (located.namespace.id !== ROOT_NAMESPACE.id)
      await this.#deps.namespaces().refuseClosed(located, ignoreLocksBelow);
  }

  async authenticate(credentials: Credentials, tx?: Transaction): Promise<TokenEntry> {
    const token = await this.#currentToken(credentials, tx);
    if (!token) throw new RequestError('invalid-token');
    if (!isAllowedFrom(credentials.request.connection.remoteAddress, token.boundCidrs))
      throw new RequestError('permission-denied');
    return token;
  }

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
 * What the listener's chroot and the policies say. An allowed decision may still name a control group or MFA methods.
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
  const wantsSudo = route?.path !== undefined && needsSudo(route.path, operation);
  const decision = acl.decide(namespace, path, operation, data, wrapTtlSeconds, wantsSudo);
  if (!decision.allowed) return decision;
  if (!namespace.path.startsWith(connection.chrootNamespace ?? ''))
    return denied(decision, "the namespace is outside of the listener's chroot_namespace");
  if (!router || !route?.path || decision.root) return decision;
  if (wantsSudo && !decision.sudo) return denied(decision, 'the path needs the capability "sudo"');
  const reason = ordinaryAccessDenial(acl, access, route, router);
  return reason === undefined ? decision : denied(decision, reason);
}

/**
 * `decide` with control groups and MFA, for many paths without `sudo` in a namespace for which the principal has
 * just been authorized, such as the secrets of a search.
 */
export const permits = (principal: Principal, access: Access): boolean => isGranted(decide(principal, access), access);

const isGranted = (decision: Decision, { authorizations = [], verifiedMfa }: Access): boolean =>
  decision.allowed &&
  (!decision.controlGroup || isApproved(decision.controlGroup, authorizations)) &&
  missingMfa(decision, verifiedMfa).length === 0;

const denied = (decision: Decision, reason: string): Decision => ({
  ...decision,
  allowed: false,
  grantingPolicies: [],
  reason,
});
