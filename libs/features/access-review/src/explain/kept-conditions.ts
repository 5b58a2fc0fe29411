/* A proposed rule must not be a way around the conditions of the token's other rules. */
import type { Acl, Capability, Located } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import { WRITES, allControlGroups, decideAll } from '@coffer/core-policies/analysis';
import type { PathRule, TracedDecision } from '@coffer/core-policies/analysis';
import { CONDITIONS, GRANT_LIMITS } from '../trial/conditions.ts';

export const OPERATIONS = ['read', ...WRITES, 'list', 'scan'] as const;
type Operation = (typeof OPERATIONS)[number];

/** The operations whose conditions a new grant of this one keeps. */
const peersOf = (capability: Capability): readonly Operation[] =>
  WRITES.some((write) => write === capability) ? WRITES : OPERATIONS.filter((one) => one === capability);

/** Includes wider rules that a denial, or a rule for other operations, hides. Without `only`, all limits are read. */
function conditionsOf(acl: Acl, { namespace, path }: Located, operation: Operation): TracedDecision {
  const decision = decideAll(acl, { namespace, path, operation, only: 'conditions' });
  return { ...decision, rules: decision.rules?.map((rule) => ({ ...rule, only: undefined })) ?? [] };
}

/** The rule with the approvals, MFA, CIDR blocks and expiration of its peers. */
export function withPeerConditions(rule: PathRule, acl: Acl, at: Located): PathRule {
  const capabilities = [...rule.capabilities];
  const peers = capabilities.flatMap(peersOf);
  const decisions = peers.map((peer) => conditionsOf(acl, at, peer));
  const conditional = decisions.filter((decision) => decision.effect === 'conditional');
  const groups = conditional.flatMap(({ controlGroup: group }) =>
    group ? { ...group, factors: group.factors.map((factor) => ({ ...factor, capabilities })) } : [],
  );
  const controlGroup = allControlGroups(groups);
  const mfaMethods = [...new Set(conditional.flatMap((one) => one.mfaMethods.map(({ name }) => name)))];
  const limited = decisions
    .flatMap(({ rules = [] }) => rules.flatMap(({ sources = [] }) => sources))
    .filter((source) => peers.some((peer) => source.capabilities.has(peer)));
  const clientCidrs = limited.find((source) => source.clientCidrs)?.clientCidrs;
  const expiresMs = limited.reduce((first, source) => Math.min(first, source.expiresMs ?? first), Infinity);
  return {
    ...rule,
    ...(controlGroup && { controlGroup }),
    ...(mfaMethods.length > 0 && { mfaMethods }),
    ...(clientCidrs && { clientCidrs }),
    ...(expiresMs < Infinity && { expiresMs }),
  };
}

/** Whether a request that `after` grants lacks a condition that `before` has for it, or for its peers. */
export const liftsCondition = (before: Acl, after: Acl, at: Located): boolean =>
  OPERATIONS.some((operation) => {
    const is = decideAll(after, { ...at, operation });
    if (!isGrant(is)) return false;
    const isNew = !isGrant(decideAll(before, { ...at, operation }));
    return (isNew ? peersOf(operation) : [operation]).some((peer) => {
      const was = conditionsOf(before, at, peer);
      const differences = [...CONDITIONS, ...GRANT_LIMITS].flatMap((differ) => differ(was, is, operation, peer));
      // No rule can put parameter constraints on a delete.
      return differences.some(
        ([to, key]) => to === 'loosened' && !(operation === 'delete' && key.endsWith('_parameters')),
      );
    });
  });
