import type { ApiError } from '@coffer/api-client';
import { AccessFailure } from './access-failure.ts';
import type { AccessFailureKind } from './access-failure.ts';
import type { WorkloadLogin } from './workload-login.ts';

/** The message quotes the server, which may say a lot. */
const SAID_LENGTH_MAX = 1000;

/**
 * Says which of role, audience and reviewer kept somebody out, and what mends it. A bare
 * "permission denied" comes after all that the token itself says was right.
 */
export function loginRefusal(error: ApiError, login: WorkloadLogin): AccessFailure {
  const { status, errors, isMissing } = error;
  const { workload, role, mountPath, audience, server } = login;
  const said = errors.join('; ').slice(0, SAID_LENGTH_MAX);
  const at = `auth/${mountPath}`;
  const refuse = (kind: AccessFailureKind, why: string): AccessFailure =>
    new AccessFailure(
      kind,
      `login of service account ${workload.namespace}/${workload.serviceAccount} at ${server.address}: ${why} (${String(status)}: ${said})`,
    );
  if (error.has('role-not-found')) return refuse('mistake', `role not found: ${at}/role/${role} does not exist`);
  if (error.has('audience-mismatch')) {
    const given = audience === '' ? 'for the API server, since no audience is set' : `for "${audience}"`;
    return refuse(
      'denied',
      `audience mismatch: the token is ${given}; set the audience that ${at}/role/${role} requires`,
    );
  }
  if (error.has('account-not-authorized'))
    return refuse('denied', `not authorized: ${at}/role/${role} does not allow this service account`);
  if (isMissing) return refuse('mistake', `no auth method is enabled at ${at}`);
  if (status === 404) return refuse('unavailable', 'a proxy has no route to the server');
  if (status >= 500) return refuse('unavailable', `token review failed: check ${at}/config and the server log`);
  if (status === 403)
    return refuse(
      'denied',
      `token review failed: Kubernetes did not confirm the token; token_reviewer_jwt of ${at}/config needs system:auth-delegator`,
    );
  return refuse('denied', 'the login was rejected');
}
