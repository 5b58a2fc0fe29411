import type { Conditions, Decision, Denial, Grant, RequiredMfa } from '@coffer/core-api';

export const deny = (cause: Denial['cause'], reason: string): Denial => ({ effect: 'deny', cause, reason });

/** A grant may still have conditions: this is for reports, and for the stages that enforce them. */
export const isGrant = (decision: Decision): decision is Grant =>
  decision.effect === 'permit' || decision.effect === 'conditional';

/** Whether other parameters, or another wrapping TTL, could change a denial. */
const dependsOnInput = ({ cause }: Denial): boolean =>
  cause === 'wrapping-time' || cause === 'required-parameter' || cause === 'parameter-not-allowed';

/** Whether a rule forbids the operation, whatever is sent. */
export const isForbidden = (decision: Decision): boolean => decision.effect === 'deny' && !dependsOnInput(decision);

/** A grant with these conditions in the place of its own. */
export function withConditions(grant: Grant, { mfaMethods, controlGroup }: Conditions): Grant {
  if (mfaMethods.length > 0 || controlGroup) return { ...grant, effect: 'conditional', mfaMethods, controlGroup };
  return grant.effect === 'permit' ? grant : { ...grant, effect: 'permit' };
}

/** The required methods that have not been passed. */
export const missingMfa = (
  required: readonly RequiredMfa[],
  verified: readonly RequiredMfa[] = [],
): readonly RequiredMfa[] =>
  required.filter(
    ({ name, namespace }) => !verified.some((passed) => passed.name === name && passed.namespace.id === namespace.id),
  );
