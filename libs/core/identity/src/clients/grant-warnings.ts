import type { GrantRequest } from '@coffer/core-api';
import { unknownPolicyWarnings } from '@coffer/core-authorizer';
import type { ClientsDeps } from './client-directory.ts';

function namedPolicies({ route, values }: Pick<GrantRequest, 'route' | 'values'>): readonly string[] {
  const named = Object.entries(values).flatMap(([key, value]) =>
    route.path?.fields[key]?.spelling === 'policy-name' ? value : [],
  );
  // Token roles take globs too.
  return named.filter((name): name is string => typeof name === 'string' && !name.includes('*'));
}

/** Returns the advice for a request that has written a user or role. */
export function grantWarnings(deps: ClientsDeps, request: GrantRequest): Promise<readonly string[]> {
  const { namespace } = request.route.mount.entry;
  return unknownPolicyWarnings(deps.policies(), request.caller, namespace, namedPolicies(request));
}
