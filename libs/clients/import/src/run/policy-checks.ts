import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Step } from '../translate/found.ts';

const textOf = ({ body }: Step): unknown => (typeof body === 'function' ? body() : body).policy;

/**
 * For the step of an ACL policy: why the policy of that name in Coffer cannot stand in for it. Imported tokens would
 * get whatever that one grants.
 *
 * @throws ApiError, ConnectionError
 */
export async function policyConflict(client: ApiClient, step: Step): Promise<string | undefined> {
  if (step.policyName === undefined) return undefined;
  try {
    const data = (await client.send({ method: 'GET', path: `sys/policies/acl/${step.policyName}` }))?.data ?? {};
    const isThere = (typeof step.seen === 'object' ? step.seen.isThere?.(data) : undefined) ?? true;
    return isThere && data.policy !== textOf(step) ? 'Coffer already has a different policy of this name' : undefined;
  } catch (error) {
    if (error instanceof ApiError && (error.status === 400 || error.isMissing)) return undefined;
    throw error;
  }
}

/**
 * For the step of an ACL policy: why Coffer would reject it. Nothing is written.
 *
 * @param root a client of a namespace that exists
 * @throws ApiError, ConnectionError
 */
export async function policyError(root: ApiClient, step: Step): Promise<string | undefined> {
  if (step.policyName === undefined) return undefined;
  try {
    await root.send({
      method: 'POST',
      path: `sys/policies/trial/acl/${step.policyName}`,
      body: { policy: textOf(step) },
    });
    return undefined;
  } catch (error) {
    if (error instanceof ApiError && [400, 413].includes(error.status)) return error.errors.join('; ');
    throw error;
  }
}
