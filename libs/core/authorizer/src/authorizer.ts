import type {
  Access,
  Authorized,
  Authorizer,
  Credentials,
  Identity,
  Located,
  NamespaceTree,
  PolicyStore,
  Principal,
  ResolvedEntity,
  TokenEntry,
  TokenStore,
} from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError, isAllowedFrom } from '@coffer/sdk';
import type { Connection, NamespaceRef } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import { isServedWhileLocked } from './declared-effect.ts';
import { isWithin } from '@coffer/core-router';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { decide } from './decide.ts';
import { isGrant } from './decision.ts';
import { decisivePaths, lookUpStoredPaths } from './stored-paths.ts';

export interface AuthorizerDeps {
  readonly tokens: () => Pick<TokenStore, 'lookup' | 'stillGood'>;
  readonly policies: () => Pick<PolicyStore, 'aclFor'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'refuseClosed'>;
  readonly router: () => Principal['router'];
  readonly identity: () => Pick<Identity, 'resolve'>;
  readonly transactor: Transactor;
}

export const NO_ENTITY: ResolvedEntity = { id: '', isDisabled: false, policies: [], descendantPolicies: [] };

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
    const storedPaths = await this.storedPathsOf(access, tx, principal);
    const decision = decide(principal, { ...access, storedPaths });
    if (decision.effect !== 'permit') throw new RequestError('permission-denied');
    return { principal, decision };
  }

  async storedPathsOf(access: Access, tx?: Transaction, caller?: Principal): Promise<Access['storedPaths']> {
    const router = this.#deps.router();
    const route = router.route(access.namespace, access.path);
    if (!route?.path?.storedPaths) return undefined;
    const lookUp = (transaction: Transaction) => lookUpStoredPaths(transaction, route, access);
    const paths = await (tx ? lookUp(tx) : this.#deps.transactor.run(lookUp));
    return caller ? decisivePaths(caller, access, paths) : paths;
  }

  async requireOpenTo(credentials: Credentials, access: Access, tx?: Transaction): Promise<void> {
    try {
      await this.requireOpen(access);
    } catch (closed) {
      if (!(closed instanceof RequestError && closed.code === 'locked')) throw closed;
      if (!isServedWhileLocked(this.#deps.router().route(access.namespace, access.path)?.path, access)) throw closed;
      let token: TokenEntry;
      try {
        token = await this.authenticate(credentials, tx);
      } catch (error) {
        // A locked namespace does not reveal which of its tokens are valid.
        throw error instanceof RequestError ? closed : error;
      }
      await this.requireOpen(access, token.namespace);
      // A grant by the locked namespace's own groups does not come from above the lock.
      const principal = await this.principalOf(token, credentials.request);
      const decision = decide(principal, access);
      if (isGrant(decision) && decision.policyNamespace) await this.requireOpen(access, decision.policyNamespace);
    }
  }

  requireOpen(located: Located, ignoreLocksBelow?: NamespaceRef): MaybePromise<void> {
    if (this.#isSealed) throw new RequestError('sealed');
    if (located.namespace.id === ROOT_NAMESPACE.id) return;
    return this.#deps.namespaces().refuseClosed(located, ignoreLocksBelow);
  }

  authenticate(credentials: Credentials, tx?: Transaction): MaybePromise<TokenEntry> {
    return whenReady(this.#currentToken(credentials, tx), (token) => {
      if (!token) throw new RequestError('invalid-token');
      if (!isAllowedFrom(credentials.request.connection.remoteAddress, token.boundCidrs))
        throw new RequestError('permission-denied');
      return token;
    });
  }

  async principalOf(token: TokenEntry, request: Credentials['request']): Promise<Principal> {
    await this.#requireHome(token, request);
    return this.resolve(token, request.connection);
  }

  resolve(token: TokenEntry, connection: Partial<Connection>): MaybePromise<Principal> {
    const { identity, policies, router } = this.#deps;
    return whenReady(token.entityId === '' ? NO_ENTITY : identity().resolve(token), (entity) => {
      const rules = policies().aclFor(token, connection.remoteAddress, entity);
      return whenReady(rules, (acl) => ({ token, entity, acl, router: router(), connection }));
    });
  }

  #currentToken({ request, token }: Credentials, tx: Transaction | undefined): MaybePromise<TokenEntry | undefined> {
    const tokens = this.#deps.tokens();
    // Nothing is stored of an agent's JWT: issuer, registration and ceiling are found by looking it up again.
    if (!token || token.limits) {
      if (!request.token) throw new RequestError('missing-token');
      return tokens.lookup(request.token, token ? { ...request, namespace: token.namespace } : request);
    }
    // Unlike a look-up, this accepts a token whose last use was spent on the request that is being served.
    const isValid = tx ? tokens.stillGood(tx, token) : this.#deps.transactor.run((own) => tokens.stillGood(own, token));
    return whenReady(isValid, (valid) => (valid ? token : undefined));
  }

  async #requireHome({ namespace }: TokenEntry, request: Located): Promise<void> {
    if (namespace.id === ROOT_NAMESPACE.id) return;
    // A batch token is not stored, so it is not revoked with its namespace.
    const home = await this.#deps.namespaces().byId(namespace.id);
    if (!home) throw new RequestError('invalid-token');
    if (!isWithin(request.namespace, home)) await this.requireOpen({ namespace, path: request.path });
  }
}
