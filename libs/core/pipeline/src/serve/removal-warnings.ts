import type { DependentsCaller } from '@coffer/core-api';
import type { ServingRun } from '../run.ts';

export function callerOf({ principal, decision, verifiedMfa, held }: ServingRun): DependentsCaller {
  return { principal, decision, verifiedMfa, heldAccessor: held?.accessor };
}

/** Names what depends on the target of a destructive request. Call it before the handler, which may take that away. */
export async function removalWarnings(run: ServingRun): Promise<readonly string[]> {
  const report = await run.services.dependents.ofRequest(run.route, run.request, callerOf(run), false);
  return report ? run.services.dependents.warningsOf(report) : [];
}
