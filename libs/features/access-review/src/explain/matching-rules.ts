import type { AppliedPolicy, CompiledAcl, Deciding, PathRule, Permission } from '@coffer/core-policies/analysis';
import { Reach, matchesSegments, rankOf } from '@coffer/core-policies/analysis';

/** A rule that matches a path, whether it counts there or not. */
export interface MatchingRule {
  readonly policy: AppliedPolicy;
  readonly rule: PathRule;
  /** Its path as it is compared: whole, and in its one spelling. */
  readonly path: string;
}

/** All rules that match a path, also those that have ended; with a slash at its end a path is the same place. */
export function matchingRules(acl: CompiledAcl, { path, spell }: Deciding): readonly MatchingRule[] {
  return acl.policies.flatMap((policy) =>
    policy.rules.flatMap((rule) => {
      const whole = policy.namespacePath + rule.path;
      if (rule.reach !== undefined)
        return reaches(spell(policy.namespacePath + rule.reach), path) ? [{ policy, rule, path: whole }] : [];
      const own = spell(whole);
      return matches(own, path) || (path.endsWith('/') && matches(own, path.slice(0, -1)))
        ? [{ policy, rule, path: own }]
        : [];
    }),
  );
}

const matches = (pattern: string, path: string): boolean => {
  const { path: bare, isPrefix } = rankOf(pattern);
  return matchesSegments({ parts: bare.split('/'), isPrefix }, path.split('/'));
};

const NOTHING: Permission = { path: '', capabilities: new Set(), denied: true, policies: [], decidedBy: [] };

/** Whether a path may be one of those that a pattern with texts that nobody can tell stands for. */
export const reaches = (pattern: string, path: string): boolean => new Reach(pattern, NOTHING).includes(path);

/** The same policies with these rules alone: at the path that they match, nothing is decided otherwise. */
export function policiesOf(
  rules: readonly MatchingRule[],
  change = (rule: PathRule) => rule,
): readonly AppliedPolicy[] {
  return [...Map.groupBy(rules, ({ policy }) => policy)].map(([policy, own]) => ({
    ...policy,
    rules: own.map(({ rule }) => change(rule)),
  }));
}
