import type { Access, Acl, Capability, Creator, Decision, Route } from '@coffer/core-api';
import { deny, isGrant, missingMfa, withConditions } from '@coffer/core-authorizer';
import type { NamespaceRef } from '@coffer/sdk';
import { decidedIn, denyApproval, restrictedBy, usable } from './combine.ts';

/** The current rules of a token's creator. */
export interface CreatorRules extends Creator {
  readonly acl: Acl;
  readonly isSameEntity: boolean;
}

/** A token's own rules, within an agent's limits and the restrictions of its creators. */
export class JointAcl implements Acl {
  readonly own: Acl;
  readonly #home: NamespaceRef;
  readonly #limits: readonly Acl[];
  readonly #creators: readonly CreatorRules[];
  /** All rules that have to grant a request, its own first. */
  readonly #granting: readonly Acl[];

  /** @param home the token's namespace @param limits each has to grant a request as well */
  constructor(own: Acl, home: NamespaceRef, limits: readonly Acl[], creators: readonly CreatorRules[]) {
    this.own = own;
    this.#home = home;
    this.#limits = limits;
    this.#creators = creators;
    this.#granting = [own, ...limits, ...creators.filter(({ isLimit }) => isLimit).map(({ acl }) => acl)];
  }

  decide(access: Access, route?: Route): Decision {
    const own = this.own.decide(access, route);
    const limits = this.#limits.map((acl) => acl.decide(access));
    const inherited = own.effect === 'not-applicable' ? [] : this.#inherited(access, own);
    const decision = restrictedBy(own, [...limits, ...inherited], access);
    if (!isGrant(decision)) return decision;
    const grants = [own, ...limits].filter(isGrant);
    return {
      ...decision,
      // A handler may use `sudo` where its route needs none.
      sudo:
        grants.every(({ sudo }) => sudo) &&
        this.#inherited({ ...access, sudo: true }, own).every(({ effect }, at) => effect === inherited[at]?.effect),
      root: grants.every(({ root }) => root),
      grantingPolicies: grants.flatMap(({ grantingPolicies }) => grantingPolicies),
      reason: grants.map(({ reason }) => reason).join('; '),
    };
  }

  #inherited(access: Access, { policyNamespace }: Decision): readonly Decision[] {
    return this.#creators.flatMap((creator) => {
      const above = creator.restrictedDownTo;
      const kept: Access[] = [creator.isLimit ? access : { ...access, only: 'conditions' }];
      if (above !== undefined) kept.push({ ...access, only: 'restrictions', grantedIn: { path: above } });
      return kept.map((one) => decidedIn(conditionsOf(creator, one, policyNamespace ?? this.#home), policyNamespace));
    });
  }

  capabilities(namespace: NamespaceRef, path: string): readonly Capability[] {
    const sets = this.#granting.map((acl) => acl.capabilities(namespace, path));
    const [first = ['root'], ...others] = sets.filter((set) => !set.includes('root'));
    const common = first.filter((name) => others.every((set) => set.includes(name)));
    return usable(this, namespace, path, common);
  }

  get parts(): readonly Acl[] {
    return [this.own, ...this.#limits, ...this.#creators.map(({ acl }) => acl)];
  }

  conditions(): ReturnType<Acl['conditions']> {
    return this.parts.flatMap((acl) => acl.conditions());
  }

  touches(namespace: NamespaceRef, prefix: string): boolean {
    return this.#granting.every((acl) => acl.touches(namespace, prefix));
  }

  describe(): ReturnType<Acl['describe']> {
    return { ...this.own.describe(), root: false };
  }
}

/** @param grantedIn the namespace that grants the created token's request */
function conditionsOf(creator: CreatorRules, access: Access, grantedIn: NamespaceRef): Decision {
  const decision = creator.acl.decide(access);
  if (!isGrant(decision)) return { ...decision, reason: `in the policies of the token's creator, ${decision.reason}` };
  if (decision.effect === 'permit') return decision;
  const mfaMethods = missingMfa(decision.mfaMethods, creator.verifiedMfa);
  // The creator may have enrolled the other entity itself.
  if (mfaMethods.length > 0 && !creator.isSameEntity)
    return {
      ...deny('condition', "the policies of the token's creator require MFA, and the token lacks the creator's entity"),
      decidedBy: decision.decidedBy,
    };
  const remaining = withConditions(decision, { ...decision, mfaMethods });
  return (decision.policyNamespace ?? creator.namespace).id === grantedIn.id ? remaining : denyApproval(remaining);
}
