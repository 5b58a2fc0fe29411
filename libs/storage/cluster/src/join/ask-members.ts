import type { Clock } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import type { JoinTarget } from '../cluster.ts';
import type { Survey, Witness } from '../host/recovery/member-survey.ts';
import { JoinError } from './join-error.ts';
import { askWhereabouts } from './whereabouts.ts';

/** Codes of Node and OpenSSL for a handshake that failed: a server is there. */
const OF_TLS = /CERT|TLS|SSL|SIGNATURE|EPROTO/;

/**
 * Asks members over their API how they are, before this node takes part: the cluster port's keys are behind the seal.
 *
 * @param configured the nodes of `retry_join`. They may be members that this node never heard of, and the members' own
 * addresses are asked with the TLS settings of the first.
 */
export async function askMembers(
  members: readonly NodeAddress[],
  configured: readonly JoinTarget[],
  clock: Clock,
): Promise<Survey> {
  const settings: { address?: string } = { ...configured[0] };
  delete settings.address;
  const own = members.map(({ apiAddress }) => ({ ...settings, leaderApiAddress: apiAddress }));
  const answers = await Promise.all([...own, ...configured].map((target) => ask(target, clock)));
  const found = answers.flatMap((answer) => (answer instanceof JoinError ? [] : [[answer.nodeId, answer] as const]));
  const witnesses = new Map(found);
  const unclear = members.flatMap(({ nodeId }, at) => {
    const answer = answers[at];
    const isUnclear = answer instanceof JoinError && isOfServer(answer) && !witnesses.has(nodeId);
    return isUnclear ? [{ nodeId, reason: answer.message }] : [];
  });
  return { witnesses: [...witnesses.values()], unclear };
}

async function ask(target: JoinTarget, clock: Clock): Promise<Witness | JoinError> {
  try {
    const { nodeId, clusterId, leader, isActive, logEnd } = await askWhereabouts(target, clock);
    const leaderId = isActive ? nodeId : leader?.nodeId;
    return { nodeId, clusterId, ...(leaderId !== undefined && { leaderId }), ...(logEnd && { logEnd }) };
  } catch (error) {
    if (error instanceof JoinError) return error;
    throw error;
  }
}

function isOfServer({ code, cause }: JoinError): boolean {
  return code !== 'unreachable' || (cause instanceof Error && 'code' in cause && OF_TLS.test(String(cause.code)));
}
