import type { TokenEntry } from '@coffer/core-api';
import { isoTime, loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { linkedIds } from '../entities.ts';
import { scimClients } from './records.ts';
import type { ScimClient } from './records.ts';
import type { ScimTokenDeps } from './token-renewal.ts';

const DAY_MS = 86_400_000;
const WARNING_MS = 7 * DAY_MS;
const FIRST_CHECK_MS = 600_000;

export interface ScimTokenStatus {
  /** RFC 3339. Absent without a token that expires. */
  readonly expireTime?: string;
  readonly warning?: string;
}

const endOf = ({ expiresMs }: TokenEntry): number => expiresMs || Infinity;

/** Reports SCIM clients whose tokens expire: on request, and daily in the log of the active node. */
export class ScimTokenExpiry {
  /** Namespaces in which a client was seen. Their metrics must outlast their last token. */
  readonly namespaceIds = new Set<string>();
  readonly #deps: ScimTokenDeps;
  #cancel: (() => void) | undefined;

  constructor(deps: ScimTokenDeps) {
    this.#deps = deps;
  }

  start(delayMs = FIRST_CHECK_MS): void {
    const { clock, log } = this.#deps;
    this.stop();
    this.#cancel = clock.after(delayMs, () => {
      this.start(DAY_MS);
      this.#checkAll().catch((error: unknown) => log.warn('failed to check the tokens of SCIM clients', { error }));
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  /**
   * Of the token that is renewed, or else of the client's token that expires last.
   *
   * @param tokensMax bounds the search, since tokens have no index by entity
   */
  async statusOf(namespace: NamespaceRef, client: ScimClient, tokensMax = Infinity): Promise<ScimTokenStatus> {
    const { backend, tokens } = this.#deps;
    if (client.renewal) return this.#describe(await tokens().byAccessor(client.renewal.accessor));
    const entityIds = await linkedIds(backend, client.principalId);
    let last: TokenEntry | undefined;
    let count = 0;
    for await (const token of tokens().all(namespace)) {
      if (++count > tokensMax)
        return {
          warning: 'there are too many tokens to find when that of this client expires: set renew_token_accessor',
        };
      if (entityIds.includes(token.entityId) && (!last || endOf(token) > endOf(last))) last = token;
      await loopShare();
    }
    return this.#describe(last);
  }

  #describe(token: TokenEntry | undefined): ScimTokenStatus {
    const remedy = 'set renew_token_accessor to the accessor of a periodic token';
    if (!token)
      return { warning: `the SCIM client has no valid service token, so deprovisioning may have stopped: ${remedy}` };
    if (token.expiresMs === 0) return {};
    const expireTime = isoTime(token.expiresMs);
    const leftMs = token.expiresMs - this.#deps.clock.nowMs();
    if (leftMs > Math.min(WARNING_MS, (token.ttlSeconds * 1000) / 2)) return { expireTime };
    return { expireTime, warning: `the token of the SCIM client expires soon, which stops deprovisioning: ${remedy}` };
  }

  async #checkAll(): Promise<void> {
    for await (const namespace of this.#deps.namespaces().within(ROOT_NAMESPACE)) await this.#check(namespace);
  }

  async #check(namespace: NamespaceRef): Promise<void> {
    const { backend, log } = this.#deps;
    for (const [name, client] of await scimClients.all(backend, namespace.id)) {
      this.namespaceIds.add(namespace.id);
      const { warning, expireTime = '' } = await this.statusOf(namespace, client);
      if (warning) log.warn(warning, { namespace: namespace.path, client: name, expire_time: expireTime });
    }
  }
}
