import type { KeyInfo } from '@coffer/api-types';
import { requestedAccessOf } from '@coffer/projects';
import { namespace } from '../api/namespace.ts';

/** A request that a control group holds, or its outcome. Its page is `/approvals?request=ACCESSOR`. */
export type RequestSummary = KeyInfo<'LIST sys/control-group/reviews'>;

const ACTIONS = {
  write: 'Change',
  patch: 'Change',
  delete: 'Delete',
  undelete: 'Restore',
  destroy: 'Destroy versions of',
  remove: 'Permanently delete',
} as const;

/** `Change secret/shop/api`. It names the namespace only if that is below the page's. */
export function titleOf({
  secret,
  namespace_path,
  request_path,
  request_operation: operation,
}: RequestSummary): string {
  const access = requestedAccessOf(request_path.slice(namespace_path.length));
  if (access) {
    const project = (namespace_path + access.project).slice(namespace().length).replace(/^\//, '');
    return `Temporary access to ${access.environment} of ${project}`;
  }
  const path = secret ? namespace_path + secret.mount + secret.name : request_path;
  const verb = secret ? ACTIONS[secret.action] : operation.charAt(0).toUpperCase() + operation.slice(1);
  return `${verb} ${path.slice(namespace().length).replace(/^\//, '')}`;
}

export const isRead = ({ request_operation: operation }: RequestSummary): boolean =>
  ['read', 'list', 'scan'].includes(operation);

export const needsReview = (request: RequestSummary): boolean => request.can_approve && !request.outdated;

/** Whether the user can review it, apply it or request it again. */
export const needsAction = (request: RequestSummary): boolean =>
  needsReview(request) || (request.can_collect && (request.approved || request.outdated === true));

/** What has become of the change, and who must act. */
export function statusOf(request: RequestSummary): readonly [state: string, detail?: string] {
  const { status, outcome, outdated } = request;
  const names = request.approved_by.join(', ');
  const requester = request.caller_role === 'requester' ? 'You' : request.client_name;
  if (outdated) return ['Out of date.', outcome ? 'It was not applied.' : `${requester} must request it again.`];
  const [verb, done, state] = isRead(request) ? ['open', 'opened', 'Opened.'] : ['run', 'applied', 'Applied.'];
  const deadline = new Date(request.expire_time).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' });
  const texts = {
    pending: ['Waiting for approval.', names && `So far: ${names}.`],
    approved: [`Approved, not yet ${done}.`, `${requester} must ${verb} it by ${deadline}. Approved by ${names}.`],
    rejected: [`Rejected by ${outcome?.client_name ?? ''}.`],
    withdrawn: ['Withdrawn.'],
    revoked: ['Revoked.', `It was not ${done}.`],
    expired: ['Expired.', `It was not ${done}.`],
    started: ['Started.', 'Its result is unknown.'],
    run: [state, `Approved by ${names}.`],
    failed: ['Failed.'],
  } as const;
  return texts[status];
}

/** `1 of 2 from leads` */
export const progressOf = ({ factors }: RequestSummary): string =>
  factors
    .map(({ approvals, approvals_required: required, group_names: names, group_ids: ids }) =>
      [approvals, 'of', required, 'from', [...names, ...ids].join(' or ')].join(' '),
    )
    .join(', ');
