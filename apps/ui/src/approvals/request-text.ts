import { namespace } from '../api/namespace.ts';
import type { RequestSummary } from './use-waiting.ts';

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
  const path = secret ? namespace_path + secret.mount + secret.name : request_path;
  const verb = secret ? ACTIONS[secret.action] : operation.charAt(0).toUpperCase() + operation.slice(1);
  return `${verb} ${path.slice(namespace().length).replace(/^\//, '')}`;
}

/** Its state, as a sentence. */
export function statusOf({ status, outcome, approved_by: approvers }: RequestSummary): string {
  const names = approvers.join(', ');
  return {
    pending: `Waiting for approval.${names && ` So far: ${names}.`}`,
    approved: `Approved by ${names}.`,
    rejected: `Rejected by ${outcome?.client_name ?? ''}.`,
    withdrawn: 'Withdrawn.',
    revoked: 'Its wrapping token was revoked.',
    expired: 'Expired.',
    started: 'Started. Its result is unknown.',
    run: `Done. Approved by ${names}.`,
    failed: 'Failed.',
  }[status];
}

/** `1 of 2 from leads` */
export const progressOf = ({ factors }: RequestSummary): string =>
  factors
    .map(({ approvals, approvals_required: required, group_names: names, group_ids: ids }) =>
      [approvals, 'of', required, 'from', [...names, ...ids].join(' or ')].join(' '),
    )
    .join(', ');
