import type { Decision, RequiredMfa } from '@coffer/core-api';

/** The methods that a decision requires, and that the request has not passed. */
export const missingMfa = (
  { mfaMethods = [] }: Decision,
  verified: readonly RequiredMfa[] = [],
): readonly RequiredMfa[] =>
  mfaMethods.filter(
    ({ name, namespace }) => !verified.some((passed) => passed.name === name && passed.namespace.id === namespace.id),
  );

/** Whether a request is allowed without approval or MFA. */
export const isUnconditional = (decision: Decision): boolean =>
  decision.allowed && !decision.controlGroup && !decision.mfaMethods;
