/* Authorization of the review routes, which need no rule of their own. */
import type { Access } from '@coffer/core-api';
import { coreContext, mfaFor, permits } from '@coffer/core-authorizer';
import { isWithin } from '@coffer/core-router';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef, RequestContext } from '@coffer/sdk';
import { principalOf } from './participants.ts';
import type { Mfa } from './participants.ts';
import type { RequestRecord } from './request-record.ts';
import { AUTHORIZE } from './valid-approvals.ts';
import type { ApprovalDeps } from './valid-approvals.ts';

export const STATUS = 'sys/control-group/request';
export const PENDING = 'sys/control-group/requests/';
export const REVIEW = 'sys/control-group/review';

/** The namespace that is asked, and the token's. */
const ownNamespaces = (context: RequestContext): NamespaceRef[] => [
  context.request.namespace,
  principalOf(context).token.namespace,
];

const updateOf = ({ request }: RequestContext, namespace: NamespaceRef, path: string): Access => ({
  namespace,
  path,
  operation: 'update',
  data: request.operation === 'list' ? {} : request.data,
});

/** What the restrictions demand: on this path, on `STATUS`, and on `related`, which shows a part of the same. */
function mfaIn(namespaces: readonly NamespaceRef[], related: string, context: RequestContext): Mfa {
  const { request } = context;
  const accesses = namespaces.flatMap((namespace) => [
    { ...request, namespace },
    { ...request, namespace, path: related },
    updateOf(context, namespace, STATUS),
  ]);
  return mfaFor(coreContext(context), ...accesses.map((access): Access => ({ ...access, only: 'restrictions' })));
}

/** Asking in an ancestor must not avoid the restrictions of the held request's namespace, or of its policy's. */
export async function mfaToSee(
  deps: ApprovalDeps,
  { held }: RequestRecord,
  related: string,
  context: RequestContext,
): Promise<Mfa> {
  const requiring = (await deps.namespaces().byId(held.policyNamespaceId)) ?? held.namespace;
  const below = [held.namespace, requiring].filter((namespace) => isWithin(namespace, context.request.namespace));
  return mfaIn([...ownNamespaces(context), ...below], related, context);
}

/**
 * Requires the rule for `STATUS` or `AUTHORIZE`, in the request's namespace or the token's.
 *
 * @throws RequestError `permission-denied`
 */
export function requireReviewer(context: RequestContext, related: string, canStepUp = false): void {
  const namespaces = ownNamespaces(context);
  const granting = [STATUS, AUTHORIZE].flatMap((path) => namespaces.map((one) => updateOf(context, one, path)));
  if (related === PENDING) granting.push({ ...context.request, path: PENDING });
  if (!granting.some((access) => permits(coreContext(context), access))) throw new RequestError('permission-denied');
  requirePassable(mfaIn(namespaces, related, context), canStepUp);
}

/** Routes that any node serves cannot spend an MFA code. @throws RequestError `permission-denied` */
export function requirePassable(mfa: Mfa, canStepUp: boolean): asserts mfa {
  if (!mfa) throw new RequestError('permission-denied');
  if (mfa.length > 0 && !canStepUp)
    throw new RequestError('permission-denied', `permission denied: only ${REVIEW}/values can ask for MFA`);
}
