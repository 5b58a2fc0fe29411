import type { KnownParts, PartContext, TokenEntry, WrappingOrigin } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { timeOf, tokenRow } from '../incident-report.ts';
import { descendantsOf, storedTokens } from '../stored-tokens.ts';
import type { StoredToken } from '../stored-tokens.ts';
import { TokenFamily } from '../token-family.ts';
import type { FamilyToken } from '../token-family.ts';
import { TokenRevoker, revocationOf } from '../token-revoker.ts';
import { formerLogin } from './former-entities.ts';
import type { NameMatch } from './former-entities.ts';
import type { Person } from './person.ts';
import type { Step } from './removal.ts';

type Deps = Pick<KnownParts, 'identity' | 'leases' | 'namespaces' | 'router' | 'tokens' | 'wrapping'> &
  Pick<PartContext, 'barrier' | 'clock'>;

/** The tokens that a person holds or has created, and which of them belong to services. */
export class PersonTokens {
  /** Those of the token store. No log is compared, so their keys need no HMAC. */
  readonly family = new TokenFamily((text) => [text]);
  readonly formerEntities = new Map<string, NameMatch>();
  readonly #deps: Deps;
  readonly #person: Person;
  readonly #revoker: TokenRevoker;
  readonly #origins = new Map<string, WrappingOrigin>();
  /** Salted IDs of the person's own tokens, and of the children that end with them. */
  readonly #ending = new Set<string>();

  constructor(deps: Deps, person: Person) {
    this.#deps = deps;
    this.#person = person;
    this.#revoker = new TokenRevoker(deps, undefined);
  }

  readonly #isOwn = (id: string | undefined): boolean => id !== undefined && this.#person.entityIds.includes(id);

  /** A token without an entity belongs to whoever created it. */
  readonly isOfService = (token: FamilyToken): boolean => {
    const line = new Set([token]);
    for (const { entityId, actorId, parent } of line) {
      if (entityId) return !this.#isOwn(entityId) && !this.#isOwn(actorId);
      if (parent) line.add(parent);
    }
    return false;
  };

  listOf(token: FamilyToken): Step['list'] {
    return this.#ending.has(token.stored?.saltedId ?? '') || !this.isOfService(token) ? 'access' : 'services';
  }

  /** Adds what the token store has now. */
  async load(): Promise<void> {
    const { namespace } = this.#person;
    const own: StoredToken[] = [];
    const others: StoredToken[] = [];
    for await (const token of storedTokens(this.#deps, namespace))
      if (this.#isOwn(token.entityId)) own.push(token);
      else if (token.type === 'wrapping' || this.#isOwn(token.makerId)) others.push(token);
      else if (this.formerEntities.get(token.entityId) !== 'same') {
        const match = await formerLogin(this.#deps, this.#person, token);
        if (match) this.formerEntities.set(token.entityId, match);
      }
    const walked = new Set<string>();
    for (const token of [...own, ...others]) {
      await loopShare();
      if (walked.has(token.saltedId) || (token.type === 'wrapping' && !(await this.#hasWrapped(token)))) continue;
      await this.#add(token);
      for await (const descendant of descendantsOf(this.#deps, token.saltedId, namespace)) {
        walked.add(descendant.saltedId);
        await this.#add(descendant);
      }
    }
  }

  async #add(stored: StoredToken): Promise<void> {
    const token = this.family.addStored(stored);
    const entry = await this.#deps.tokens.revocable.bySaltedId(stored.saltedId);
    if (this.#ending.has(entry?.parent ?? '') || !this.isOfService(token)) this.#ending.add(stored.saltedId);
  }

  async #hasWrapped({ saltedId }: StoredToken): Promise<boolean> {
    const origin = await this.#deps.wrapping.originOf(this.#deps.barrier, saltedId);
    if (!origin) return false;
    this.#origins.set(saltedId, origin);
    return this.#isOwn(origin.entityId) || this.#ending.has(origin.saltedTokenId ?? '');
  }

  /** Approvals count only while their approver is enabled, so they need no request. */
  approvalSteps(): readonly Step[] {
    const entity = this.#person.entities.find(({ isDisabledByOperator }) => !isDisabledByOperator);
    if (!entity) return [];
    const hasEnded = async (): Promise<boolean> => this.#deps.identity.isBarred(entity.id);
    return [...this.#origins].flatMap(([id, { held }]): Step[] => {
      if (!held?.authorizations.some(({ entityId }) => this.#isOwn(entityId))) return [];
      const detail = "another person's pending request loses this approval";
      return [{ list: 'access', type: 'approval', namespace: held.namespace, name: held.path, id, detail, hasEnded }];
    });
  }

  /** For those that are still valid. */
  async steps(tokens: readonly FamilyToken[]): Promise<readonly Step[]> {
    const steps: Step[] = [];
    for (const token of tokens) {
      await loopShare();
      const { stored, entityId, hasParent, label } = token;
      // These batch tokens end with their entity or parent.
      if (!stored && (hasParent || (entityId && !this.isOfService(token)))) continue;
      const hasEnded = async (): Promise<boolean> => (await this.#revoker.stateOf(token)).status === 'inactive';
      if (await hasEnded()) continue;
      const { client_name: name, expire_time: end } = tokenRow(token, { status: 'active' });
      const row = { type: 'token', namespace: (stored ?? this.#person).namespace, name, id: stored?.saltedId ?? label };
      if (stored) steps.push({ ...row, ...this.#describe(token, stored), request: revocationOf(stored), hasEnded });
      else
        steps.push({ ...row, list: 'remaining', detail: `a batch token that is valid until ${end ?? 'it expires'}` });
    }
    return steps;
  }

  #describe(token: FamilyToken, stored: StoredToken): Pick<Step, 'list' | 'detail'> & Partial<Step> {
    const list = this.listOf(token);
    const detail = `created ${timeOf(stored.createdMs)}`;
    const origin = this.#origins.get(stored.saltedId);
    if (origin) return { list, detail, type: origin.held ? 'pending-request' : 'wrapping-token', name: origin.path };
    if (list === 'services' || (stored.creator === '' && this.#isOwn(stored.entityId))) return { list, detail };
    return { list, detail: `${detail} by one of their tokens: a service that uses it stops` };
  }
}

/** Whether a step revokes this token, or the parent of this batch token. */
export const endsToken = ({ id }: Step, token: TokenEntry | undefined): boolean =>
  id !== undefined && (id === token?.saltedId || id === token?.parent);
