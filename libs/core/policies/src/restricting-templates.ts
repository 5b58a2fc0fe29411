/* A token without its creator's entity stores that entity's template values, but only if they can restrict it. */
import type { Creator } from '@coffer/core-api';
import { fixedStart } from './gained-policy.ts';
import type { LoadedPolicy } from './loaded-policy.ts';
import { isConditional, isRestriction } from './rule.ts';
import type { PathRule } from './rule.ts';

/** With more pairs of rules, storing the values is cheaper than finding out whether they matter. */
const COMPARISONS_MAX = 10_000;

/** Whether a templated rule may take the place of a rule without templates, with fewer capabilities. */
function mayNarrow(templated: PathRule, plain: PathRule): boolean {
  const templatedStart = fixedStart(templated);
  const plainStart = fixedStart(plain);
  if (!templatedStart.startsWith(plainStart) && !plainStart.startsWith(templatedStart)) return false;
  // The two may name different event types.
  if (plain.capabilities.has('subscribe')) return true;
  return [...plain.capabilities].some((capability) => !templated.capabilities.has(capability));
}

/** Whether the tokens that a creator has created can be restricted by a templated rule of these, its policies. */
export function hasRestrictingTemplate(
  policies: readonly LoadedPolicy[],
  { isLimit, restrictedDownTo }: Creator,
): boolean {
  const templated = policies.flatMap(({ templatedRules }) => templatedRules);
  if (templated.some(isConditional)) return true;
  if (!isLimit && restrictedDownTo === undefined) return false;
  const plain = policies.flatMap(({ plainRules }) => plainRules);
  if (templated.some(isRestriction) || templated.length * plain.length > COMPARISONS_MAX) return true;
  return templated.some((rule) => plain.some((other) => mayNarrow(rule, other)));
}
