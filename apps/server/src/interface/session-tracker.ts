import type { Rendered } from '@coffer/core-pipeline';
import type { HandlerDeps } from '@coffer/gateway';
import type { Secret } from '@coffer/kernel';
import type { CofferNode } from '@coffer/node';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';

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
