import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type {
  Located,
  NamespaceTree,
  SessionTermination,
  Subrequest,
  TokenEntry,
  TokenLineage,
  TokenWithdrawals,
} from '@coffer/core-api';
import { inParallel } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { JsonObject, NamespaceRef } from '@coffer/sdk';
import { attempt } from './attempt.ts';
import { timeOf } from './incident-report.ts';
import type { Result, TokenState } from './incident-report.ts';
import type { StoredSubject, Subject } from './stored-subject.ts';
import type { StoredToken } from './stored-tokens.ts';
import { issuePeriodOf } from './token-family.ts';
import type { FamilyToken } from './token-family.ts';

export interface TokenRevokerDeps {
  readonly tokens: Pick<TokenWithdrawals, 'revocable'> & Pick<TokenLineage, 'isBatchRevoked'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
  readonly leases: SessionTermination;
  readonly clock: Clock;
}

export const OWN_TOKEN =
  'your own token is among those to be revoked: respond with a token that does not descend from them';
const REVOKE_BATCH = 'auth/token/revoke-batch';
const BY_LIKENESS =
  'batch tokens that only the log shows were revoked by entity, TTL and issue time: others of that entity and ' +
  'TTL that were issued up to 100 seconds earlier may have been revoked, too';

export function revocationOf(token: StoredToken): Located & { readonly data: JsonObject } {
  const { saltedId: id, namespace, accessor, type, expiresMs } = token;
  if (type === 'batch') return { namespace, path: REVOKE_BATCH, data: { id, expire_time: timeOf(expiresMs) } };
  return { namespace, path: 'auth/token/revoke-accessor', data: { accessor } };
}

/** Revokes the tokens of one incident, and knows the state of each. */
export class TokenRevoker {
  readonly warnings = new Set<string>();
  readonly #deps: TokenRevokerDeps;
  readonly #caller: TokenEntry | undefined;
  /** By salted ID, or by label for a token that only the log shows. */
  readonly #results = new Map<string, Result<'revoked'>>();

  constructor(deps: TokenRevokerDeps, caller: TokenEntry | undefined) {
    this.#deps = deps;
    this.#caller = caller;
  }

  /** Whether the caller's own token is this one, or ends with it. */
  isCaller(stored: StoredToken | undefined): boolean {
    return stored !== undefined && [this.#caller?.saltedId, this.#caller?.parent].includes(stored.saltedId);
  }

  /**
   * Revokes all that can be found without the audit logs, the subject first.
   *
   * @returns how many tokens were revoked
   * @throws RequestError `bad-request`, with nothing done, if the caller would revoke itself
   */
  async revokeSubject(subject: Subject & StoredSubject, within: NamespaceRef, subrequest: Subrequest): Promise<number> {
    const [entityId] = subject.entityIds;
    const isOwnEntity = subject.entityIds.some((id) => id === this.#caller?.entityId);
    if (isOwnEntity || subject.tokens.some((token) => this.isCaller(token))) throw badRequest(OWN_TOKEN);
    await inParallel(subject.tokens, (token) => this.#deps.leases.markLeasesOfToken(token));
    if (subject.own) await this.#revokeStored(subject.own, subrequest);
    await inParallel(subject.tokens, (token) => this.#revokeStored(token, subrequest));
    const namespace = entityId === undefined ? undefined : await this.#deps.namespaces.byId(namespaceIdOf(entityId));
    if (entityId !== undefined && namespace && isWithin(namespace, within)) {
      for (const id of subject.entityIds) await this.#deps.leases.markBatchLeasesOfEntity(id);
      const revoke = (): Promise<void> => subrequest({ namespace, path: REVOKE_BATCH }, { entity_id: entityId });
      const { error } = await attempt('revoked', revoke);
      if (error !== undefined) this.warnings.add(`failed to revoke the entity's batch tokens: ${error}`);
    }
    return [...this.#results.values()].filter(({ status }) => status === 'revoked').length;
  }

  /** For a token whose status is `active`. */
  async revoke(token: FamilyToken, subrequest: Subrequest): Promise<void> {
    const { stored, label, entityId, ttlSeconds = 0 } = token;
    if (stored) return this.#revokeStored(stored, subrequest);
    const namespace = await this.#deps.namespaces.byId(entityId ? namespaceIdOf(entityId) : (token.namespaceId ?? ''));
    const period = issuePeriodOf(token);
    if (!namespace || !period || token.hasParent || token.agentId) return;
    const data = {
      ...(entityId && { entity_id: entityId }),
      issued_after: timeOf(period[0]),
      issued_before: timeOf(period[1]),
      creation_ttl: ttlSeconds,
    };
    const result = await attempt('revoked', () => subrequest({ namespace, path: REVOKE_BATCH }, data));
    if (result.status === 'revoked' && period[0] < period[1]) this.warnings.add(BY_LIKENESS);
    this.#results.set(label, result);
  }

  /** Reads the store: a token whose own revocation failed may have gone with its parent. */
  async stateOf(token: FamilyToken): Promise<TokenState> {
    const { stored, type, parent, hasParent, entityId = '', ttlSeconds } = token;
    const tried = this.#results.get(stored?.saltedId ?? token.label);
    const stateIf = (isValid: boolean): TokenState => {
      if (!isValid) return { status: tried ? 'revoked' : 'inactive' };
      if (!tried) return { status: 'active' };
      return { status: 'failed', error: tried.error ?? 'the token is still valid after its revocation' };
    };
    if (stored) return stateIf(await this.#isValid(stored));
    if (type !== 'batch') return { status: 'inactive' };
    const [fromMs, toMs] = issuePeriodOf(token) ?? [];
    if (fromMs === undefined || toMs === undefined || !ttlSeconds) return { status: 'irrevocable' };
    if (toMs + ttlSeconds * 1000 < this.#deps.clock.nowMs()) return stateIf(false);
    if (hasParent && parent?.type === 'service') return this.stateOf(parent);
    // Unless its creation was logged, it may be another issuer's JWT.
    if (hasParent !== false) return { status: 'irrevocable' };
    const namespace = await this.#deps.namespaces.byId(token.namespaceId ?? '');
    if (!namespace) return stateIf(false);
    // Separate revocations may cover the two ends of the period.
    for (let ms = fromMs; ms < toMs + 1000; ms += 1000) {
      const facts = { namespace, entityId, createdMs: Math.min(ms, toMs), ttlSeconds };
      if (!(await this.#deps.tokens.isBatchRevoked(facts))) return stateIf(true);
    }
    return stateIf(false);
  }

  async #isValid(token: StoredToken): Promise<boolean> {
    const { tokens, clock } = this.#deps;
    if (!token.isValid) return false;
    if (token.type !== 'batch') return (await tokens.revocable.bySaltedId(token.saltedId)) !== undefined;
    return token.expiresMs > clock.nowMs() && !(await tokens.isBatchRevoked(token));
  }

  async #revokeStored(token: StoredToken, subrequest: Subrequest): Promise<void> {
    const { saltedId: id } = token;
    if (!token.isValid || this.#results.has(id)) return;
    const result = await attempt('revoked', async () => {
      if (!(await this.#isValid(token))) return;
      if (this.isCaller(token)) throw badRequest(OWN_TOKEN);
      await this.#deps.leases.markLeasesOfToken(token);
      const { data, ...target } = revocationOf(token);
      await subrequest(target, data);
    });
    this.#results.set(id, result);
  }
}
