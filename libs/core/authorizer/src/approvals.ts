import type { ApprovalFactor, Authorization, ControlGroup } from '@coffer/core-api';

/** Whether an approval counts for a factor. */
export const countsFor = ({ groupIds, groupNames, namespaceId }: ApprovalFactor, given: Authorization): boolean =>
  groupIds.some((id) => given.groupIds.includes(id)) ||
  (namespaceId === given.namespaceId && groupNames.some((name) => given.groupNames.includes(name)));

/** Whether all factors have the approvals that they want; one person may count for several. */
export const isApproved = ({ factors }: ControlGroup, given: readonly Authorization[]): boolean =>
  factors.every((factor) => given.filter((one) => countsFor(factor, one)).length >= factor.approvals);
