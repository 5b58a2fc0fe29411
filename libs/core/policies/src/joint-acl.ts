import type { Acl, Capability, Decision } from '@coffer/core-api';
import type { JsonObject, NamespaceRef, Operation } from '@coffer/sdk';
import { refusal } from './compiled-acl.ts';
import { allControlGroups } from './control-group.ts';

/** Allows what all of several rules allow. */
export class JointAcl implements Acl {
  readonly #all: readonly Acl[];

  /** @param all the first is what is described */
  constructor(all: readonly Acl[]) {
    this.#all = all;
  }

  decide(
    namespace: NamespaceRef,
    path: string,
    operation: Operation,
    data: JsonObject,
    wrapTtlSeconds: number | undefined,
    wantsSudo?: boolean,
  ): Decision {
    const decisions = this.#all.map((acl) => acl.decide(namespace, path, operation, data, wrapTtlSeconds, wantsSudo));
    const refused = decisions.find(({ allowed }) => !allowed);
    if (refused) return refused;
    const kinds = new Set(decisions.flatMap(({ onlyAs }) => onlyAs ?? []));
    const [onlyAs] = kinds;
    if (kinds.size > 1) return refusal('one policy allows only create on this path, and another only update');
    const controlGroup = allControlGroups(decisions.flatMap((decision) => decision.controlGroup ?? []));
    const mfaMethods = decisions.flatMap((decision) => decision.mfaMethods ?? []);
    const policyNamespace = decisions[0]?.policyNamespace;
    return {
      ...(policyNamespace && { policyNamespace }),
      allowed: true,
      sudo: decisions.every(({ sudo }) => sudo),
      root: decisions.every(({ root }) => root),
      grantingPolicies: decisions.flatMap(({ grantingPolicies }) => grantingPolicies),
      reason: decisions.map(({ reason }) => reason).join('; '),
      ...(onlyAs === undefined ? {} : { onlyAs }),
      ...(controlGroup === undefined ? {} : { controlGroup }),
      ...(mfaMethods.length === 0 ? {} : { mfaMethods }),
    };
  }

  downTo(namespace: NamespaceRef): Acl {
    return new JointAcl(this.#all.map((acl) => acl.downTo?.(namespace) ?? acl));
  }

  capabilities(namespace: NamespaceRef, path: string): readonly Capability[] {
    const sets = this.#all.map((acl) => acl.capabilities(namespace, path)).filter((set) => !set.includes('root'));
    const [first = ['root'], ...others] = sets;
    const common = first.filter((name) => name !== 'deny' && others.every((set) => set.includes(name)));
    return common.length > 0 ? common : ['deny'];
  }

  denies(namespace: NamespaceRef, path: string, operation: Operation): boolean {
    return this.#all.some((acl) => acl.denies(namespace, path, operation));
  }

  maySubscribe(namespace: NamespaceRef, path: string, eventType: string): boolean {
    return this.#all.every((acl) => acl.maySubscribe(namespace, path, eventType));
  }

  touches(namespace: NamespaceRef, prefix: string): boolean {
    return this.#all.every((acl) => acl.touches(namespace, prefix));
  }

  describe(): ReturnType<Acl['describe']> {
    const [first] = this.#all;
    return { ...(first?.describe() ?? { exactPaths: {}, globPaths: {} }), root: false };
  }
}
