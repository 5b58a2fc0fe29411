import type { Clients, DependentsCaller } from '@coffer/core-api';
import { IMPORT_RUN_HEADER } from '@coffer/core-records';
import { returns } from '@coffer/sdk';
import type { ServingRun } from '../run.ts';

function callerOf({ principal, decision, verifiedMfa, held }: ServingRun): DependentsCaller {
  return { principal, decision, verifiedMfa, heldAccessor: held?.accessor };
}

/** Names what depends on the target of a destructive request. Call it before the handler, which may take that away. */
export async function removalWarnings(run: ServingRun): Promise<readonly string[]> {
  const report = await run.services.dependents.ofRequest(run.route, run.request, callerOf(run), false);
  return report ? run.services.dependents.warningsOf(report) : [];
}

/** See `Clients.watch`. Undefined for a request that cannot change the policies of an auth method's user or role. */
export function watchGrant(run: ServingRun): ReturnType<Clients['watch']> | undefined {
  const { route, declared, request, path } = run;
  if (!route.mount.type.loginGrants || declared.response === returns.auth) return undefined;
  if (!['create', 'update', 'patch', 'delete'].includes(request.operation)) return undefined;
  // An import replaces a user by deleting and creating it, and brings the user's entity and tokens along.
  if (IMPORT_RUN_HEADER in request.headers) return undefined;
  if (!Object.values(path.fields).some(({ spelling }) => spelling === 'policy-name')) return undefined;
  return run.services.clients.watch(callerOf(run), route, run.fields);
}
