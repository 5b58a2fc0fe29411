/* Rules for different paths do not add up, so a further policy can take access away. */
import { isDeny, isRestriction } from './rule.ts';
import type { PathRule } from './rule.ts';

/** The part of a rule's path before its first wildcard or template. */
export const fixedStart = ({ path }: PathRule): string => path.replace(/(?:[+*]|\{\{).*/s, '');

/** Whether the paths of one rule may lie within those of another. */
function mayLieWithin(inner: PathRule, outer: PathRule): boolean {
  const start = fixedStart(outer);
  const isExact = start === outer.path;
  return isExact ? inner.path === outer.path : fixedStart(inner).startsWith(start);
}

function takesAway(gained: PathRule, held: readonly PathRule[]): boolean {
  const wider = held.filter((rule) => mayLieWithin(gained, rule));
  if (isRestriction(gained)) return wider.length > 0 || held.some((rule) => mayLieWithin(rule, gained));
  // Rules for the same path add up, and a project's grants hide none.
  if (gained.isProjectGrant || held.some(({ path }) => path === gained.path)) return false;
  return wider.some(({ capabilities }) => [...capabilities].some((one) => !gained.capabilities.has(one)));
}

/** Whether the gained rules may restrict a request that the held ones grant. */
export function narrowsAccess(gained: readonly PathRule[], held: readonly PathRule[]): boolean {
  const granting = held.filter((rule) => !isDeny(rule));
  return gained.some((rule) => takesAway(rule, granting));
}
