import type { Claim } from './fencing.ts';
import type { Announcement } from './messages.ts';

/** Returns what a site's announcement says of a primary; undefined if the sender knows none. */
export function claimOf(senderId: string, announcement: Announcement | undefined): Claim | undefined {
  if (!announcement?.primary) return undefined;
  const { primary, isSelf, isReturning } = announcement;
  if (isSelf) return { primary, state: isReturning ? 'returning' : 'serving' };
  return { primary, state: primary.id === senderId ? 'demoted' : 'reported' };
}
