import { hasCapability } from '@coffer/core-authorizer';
import { isWithin } from '@coffer/core-router';
import type { CallerRun } from '../run.ts';

/** Where a caller can ask for the reason of a refusal, if its rules let it. */
const EXPLAIN = 'sys/internal/explain';

/**
 * Adds a header that leads to the reason, for who may ask there: in the namespace of the request, or in that of the
 * token, whose own `default` says so. The body stays as clients know it.
 */
export function leadToReason(run: CallerRun): void {
  const { token, request } = run;
  const home = token && isWithin(request.namespace, token.namespace) ? [token.namespace] : [];
  const at = [request.namespace, ...home].find((namespace) =>
    hasCapability(run.principal, { namespace, path: EXPLAIN, operation: 'update' }),
  );
  if (!at) return;
  // A header cannot hold every character that a namespace's name can.
  const path = at.path.replaceAll(/[%\P{ASCII}]/gu, encodeURIComponent);
  run.headers = { ...run.headers, 'x-coffer-explain': `POST /v1/${path}${EXPLAIN}` };
}
