import type { PathRule } from './rule.ts';

/** Whether a rule can take away what another policy grants, or put a condition on it. */
export function isRestricting(rule: PathRule): boolean {
  const limits = [
    rule.allowedParameters,
    rule.deniedParameters,
    rule.requiredParameters,
    rule.minWrappingTtlSeconds,
    rule.maxWrappingTtlSeconds,
    rule.clientCidrs,
    rule.controlGroup,
    rule.mfaMethods,
  ];
  return rule.capabilities.has('deny') || rule.capabilities.size === 0 || limits.some(Boolean);
}
