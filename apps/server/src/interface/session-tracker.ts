import type { Rendered } from '@coffer/core-pipeline';
import type { HandlerDeps } from '@coffer/gateway';
import type { Secret } from '@coffer/kernel';
import type { CofferNode } from '@coffer/node';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { SessionEnd } from './own-page.ts';

type Deps = Pick<HandlerDeps, 'pipeline' | 'random' | 'log'>;

/** Keeps the cluster's record of a login's session, through requests that are audited and forwarded like others. */
export class SessionTracker {
  readonly #deps: Deps;
  readonly #node: Pick<CofferNode, 'services'>;
  /** Salted token IDs. A page sends several requests with a cookie that is due for renewal. */
  readonly #extending = new Set<string>();

  constructor(deps: Deps, node: Pick<CofferNode, 'services'>) {
    this.#deps = deps;
    this.#node = node;
  }

  /** A sealed node opens no cookie, so it cannot tell whether a request has a session. */
  get isUnsealed(): boolean {
    return this.#node.services() !== undefined;
  }

  /** Returns why the request's token is good for nothing, or undefined if it is valid or this node cannot tell. */
  async tokenFault(request: Request): Promise<SessionEnd | undefined> {
    const authorizer = this.#node.services()?.authorizer;
    if (!authorizer) return undefined;
    try {
      const token = await authorizer.authenticate({ request });
      const { entity } = await authorizer.principalOf(token, request);
      return entity.isDisabled ? 'disabled' : undefined;
    } catch (error) {
      const code = error instanceof RequestError ? error.code : undefined;
      if (code === 'invalid-token') return 'revoked';
      if (code === 'permission-denied') return 'address';
      // The request has its response already, and the next denial checks again.
      this.#deps.log.debug('failed to check the token of a web UI session', { error });
      return undefined;
    }
  }

  async hasEnded(token: Secret<string>): Promise<boolean> {
    const tokens = this.#node.services()?.tokens;
    // A node without its services cannot tell, and may have them again when it serves the request.
    return tokens ? tokens.uiSessions.hasEnded(tokens.saltedIdOf(token)) : true;
  }

  /** Starts or extends the session. A failure is only logged: the next renewal of the cookie tries again. */
  async extend(request: Request, token: Secret<string>): Promise<void> {
    const saltedId = this.#node.services()?.tokens.saltedIdOf(token);
    if (saltedId === undefined || this.#extending.has(saltedId)) return;
    this.#extending.add(saltedId);
    try {
      const { status } = await this.#send(request, token, 'update');
      // 403: the token has expired or was revoked.
      if (status >= 300 && status !== 403) this.#deps.log.warn('failed to extend a web UI session', { status });
    } catch (error) {
      this.#deps.log.warn('failed to extend a web UI session', { error });
    } finally {
      this.#extending.delete(saltedId);
    }
  }

  /** @param request the page's `revoke-self`, which is served if the session cannot be ended with this token */
  async end(request: Request, token: Secret<string>): Promise<Rendered> {
    const rendered = await this.#send(request, token, 'delete');
    return rendered.status === 403 ? this.#deps.pipeline.handle(request) : rendered;
  }

  async #send(request: Request, token: Secret<string>, operation: 'update' | 'delete'): Promise<Rendered> {
    const entry = await this.#node.services()?.tokens.lookup(token);
    return this.#deps.pipeline.handle({
      ...request,
      ...{ data: {}, headers: {}, rawBody: undefined, bodyStream: undefined, wrapTtlSeconds: undefined },
      id: this.#deps.random.uuid(),
      namespace: entry?.namespace ?? request.namespace,
      path: 'sys/internal/ui/session',
      operation,
      token,
      signal: NEVER_ABORTED,
      isSessionUpdate: true,
    });
  }
}
