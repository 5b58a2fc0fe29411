import type { ClusterVerification, VerifiedServer } from '@coffer/storage';
import { statusOf, type MemberEvidence } from './member-status.ts';

/** What a member's scrub and digest showed. */
export interface MemberResult extends MemberEvidence, Pick<VerifiedServer, 'damaged'> {
  readonly nodeId: string;
  readonly isVoter: boolean;
  /** What is damaged, or why something is unknown; otherwise empty. */
  readonly error: string;
}

/** Judges the members, and whether the cluster can do without each one's data. */
export function verificationOf(
  leaderId: string,
  results: readonly MemberResult[],
): Pick<ClusterVerification, 'status' | 'servers'> {
  const leader = results.find(({ nodeId }) => nodeId === leaderId);
  const servers = results.map((result): VerifiedServer => ({
    nodeId: result.nodeId,
    isLeader: result === leader,
    status: statusOf(result, results),
    digest: result.digest ?? '',
    error: result.error,
    damaged: result.damaged,
    repairRisk: repairRisk(result, leader, results),
  }));
  const statuses = new Set(servers.map(({ status }) => status));
  const hasFailed = statuses.has('damaged') || statuses.has('differs') || statuses.has('undecided');
  if (hasFailed) return { status: 'failed', servers };
  return { status: statuses.has('unknown') ? 'unknown' : 'verified', servers };
}

/**
 * An emptied member forgets its votes and the entries that it acknowledged, and copies the leader. So the other voters
 * need a quorum of their own, which agrees with a leader that has just verified. A damaged voter counts: its digest
 * comes from the log, not from its disk.
 */
function repairRisk(member: MemberResult, leader: MemberResult | undefined, all: readonly MemberResult[]): string {
  if (all.length === 1) return 'it is the only member';
  if (member === leader) return 'it is the leader; try again when another node leads';
  if (leader?.isDamaged !== false || leader.digest === undefined)
    return "the leader's data did not verify; try again when an intact node leads";
  const voters = all.filter(({ isVoter }) => isVoter);
  const agreeing = voters.filter((voter) => voter !== member && voter.digest === leader.digest).length;
  if (agreeing * 2 > voters.length) return '';
  return `without it, only ${String(agreeing)} of ${String(voters.length)} voters are known to have the leader's data`;
}
