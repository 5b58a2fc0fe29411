import type { Access, Acl, Capability, Decision, Grant } from '@coffer/core-api';
import { deny, isForbidden, isGrant, withConditions } from '@coffer/core-authorizer';
import type { NamespaceRef } from '@coffer/sdk';
import { allApprovals } from './control-group.ts';
import { tracedFrom } from './trace.ts';

/** A decision under further restrictions: any denial wins, and conditions add up. */
export function restrictedBy(decision: Decision, restrictions: readonly Decision[], access: Access): Decision {
  const { operation } = access;
  const all = [decision, ...restrictions];
  const denial =
    all.find(isForbidden) ?? all.find(({ effect }) => effect === 'deny') ?? all.find((one) => !isGrant(one));
  if (denial || !isGrant(decision)) return denial ?? decision;
  const conditional = all.filter((one) => one.effect === 'conditional');
  const methods = conditional.flatMap(({ mfaMethods }) => mfaMethods);
  const isWrite = operation === 'create' || operation === 'update';
  const grant: Grant = isWrite && restrictions.length > 0 ? { ...decision, onlyAs: operation } : decision;
  const decidedBy = [...new Set([decision, ...conditional].flatMap((one) => one.decidedBy ?? []))];
  const restricted = withConditions(
    { ...grant, decidedBy },
    {
      mfaMethods: [...new Map(methods.map((one) => [`${one.namespace.id}/${one.name}`, one])).values()],
      controlGroup: allApprovals(conditional.flatMap(({ controlGroup }) => controlGroup ?? [])),
    },
  );
  return tracedFrom(restricted, all, access);
}

/** For the restrictions of another namespace than the granting one: a request is held for one namespace's groups. */
export const denyApproval = (decision: Decision): Decision =>
  decision.effect === 'conditional' && decision.controlGroup
    ? {
        ...deny('condition', 'a rule of another namespace requires approval, so that namespace must grant the request'),
        decidedBy: decision.decidedBy,
      }
    : decision;

/** With its approvers' groups in a namespace below the token's, or else in the token's own. */
export function decidedIn(decision: Decision, policyNamespace: NamespaceRef | undefined): Decision {
  if (decision.effect !== 'conditional' || !decision.controlGroup) return { ...decision, policyNamespace };
  const factors = decision.controlGroup.factors.map((factor) => ({ ...factor, namespaceId: policyNamespace?.id }));
  return { ...decision, policyNamespace, controlGroup: { ...decision.controlGroup, factors } };
}

/** Those of some capabilities that no restriction forbids, as `Acl.capabilities`. */
export function usable(
  acl: Acl,
  namespace: NamespaceRef,
  path: string,
  granted: Iterable<Capability>,
): readonly Capability[] {
  const isUsable = (capability: Capability): boolean => {
    if (capability === 'deny') return false;
    if (capability === 'root' || capability === 'recover') return true;
    if (capability === 'sudo') return isUsable('update') || isUsable('read');
    const use =
      capability === 'subscribe' ? ({ operation: 'read', eventType: '*' } as const) : { operation: capability };
    return !isForbidden(acl.decide({ namespace, path: path.replace(/^\//, ''), anyInput: true, ...use }));
  };
  const found = [...new Set(granted)].filter(isUsable).sort();
  return found.length > 0 ? found : ['deny'];
}
