/* What the checks of policies share: which rules restrict, and how findings are grouped. */
import type { Capability } from '@coffer/core-api';
import { isDeny } from '@coffer/core-policies';
import type { PathRule } from '@coffer/core-policies';
import type { IndexedPolicy, IndexedRule } from './policy-index.ts';

/** Each affected rule, perhaps with another rule that the token must have too. */
export type Affected = Iterable<readonly [IndexedRule, IndexedRule?]>;

/** A policy with affected rules. */
export interface PolicyWithRules {
  readonly namespace: string;
  readonly name: string;
  /** Of its affected rules. */
  readonly paths: readonly string[];
  /** The policies of which a token must have one too, each after its namespace. Empty if this one is enough. */
  readonly together_with: readonly string[];
}

/** Groups affected rules by their policies. */
export function policiesOf(rules: Affected): readonly PolicyWithRules[] {
  const found = new Map<IndexedPolicy, { paths: Set<string>; others: Set<IndexedPolicy> }>();
  for (const [rule, other = rule] of rules) {
    const entry = found.get(rule.policy) ?? { paths: new Set(), others: new Set() };
    entry.paths.add(rule.written);
    entry.others.add(other.policy);
    found.set(rule.policy, entry);
  }
  return [...found].map(([policy, { paths, others }]) => ({
    namespace: policy.namespace.path,
    name: policy.name,
    paths: [...paths],
    together_with: others.has(policy) ? [] : [...others].map(({ namespace, name }) => namespace.path + name),
  }));
}

const OPERATIONS = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe'] as const;

/** Whether a rule requires response wrapping. */
export const needsWrapping = (rule: PathRule): boolean =>
  Boolean(rule.minWrappingTtlSeconds || rule.maxWrappingTtlSeconds);

/** Whether a rule constrains any parameter. */
export const hasParameterRules = (rule: PathRule): boolean =>
  Boolean(rule.requiredParameters ?? rule.allowedParameters ?? rule.deniedParameters);

/** Whether a rule requires MFA, a client address or approval for a capability. */
export function hasConditions(rule: PathRule, capability: Capability): boolean {
  if (rule.mfaMethods) return true;
  if (!rule.capabilities.has(capability)) return false;
  const factors = rule.controlGroup?.factors ?? [];
  return Boolean(rule.clientCidrs) || factors.some(({ capabilities }) => capabilities?.includes(capability) ?? true);
}

/** Whether a rule does more than to grant or omit a capability. */
export function restricts(rule: PathRule, capability: Capability): boolean {
  if (isDeny(rule) || hasConditions(rule, capability)) return true;
  if (!rule.capabilities.has(capability)) return false;
  if (needsWrapping(rule)) return true;
  if (capability === 'read')
    return Boolean(
      rule.requiredParameters?.length ||
      rule.deniedParameters?.has('version') ||
      rule.allowedParameters?.has('version'),
    );
  const isWrite = capability === 'create' || capability === 'update' || capability === 'patch';
  return isWrite && hasParameterRules(rule);
}

/** Whether a rule restricts any operation. */
export const isRestricting = (rule: PathRule): boolean => OPERATIONS.some((capability) => restricts(rule, capability));
