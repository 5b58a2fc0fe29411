import { within } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { JoinSealer, JoinTarget } from '../cluster.ts';
import type { LogEnd } from '../host/recovery/member-survey.ts';
import { JoinError } from './join-error.ts';
import { fieldsOf, fromBase64, openFor, sealFor, text, toBase64 } from './join-wire.ts';
import { askNode } from './leader-http.ts';

/** Path below `/v1/`, unauthenticated and served sealed or not: which node this is and where its cluster port is. */
export const WHEREABOUTS_PATH = 'sys/storage/raft/bootstrap/address';

const ASK_MS_MAX = 5000;

/** What a node says of itself, and of the leader if it follows one. It proves nothing. */
export interface Found {
  readonly nodeId: string;
  /** Empty, like the leader's, if the listener redacts addresses and they could not be decrypted. */
  readonly clusterAddress: string;
  /** Empty: it belongs to none, or cannot tell. */
  readonly clusterId: string;
  readonly leader?: { readonly nodeId: string; readonly clusterAddress: string };
  readonly isActive: boolean;
  readonly logEnd?: LogEnd;
  /** Fingerprints of the CAs that it trusts, first the one that signs. The seal key authenticates them. */
  readonly trusts?: readonly string[];
}

/**
 * The cluster addresses of a node and its leader, for members that ask through a listener with `redact_addresses`.
 *
 * @param trusts see `Found.trusts`
 */
export const encryptAddresses = (
  sealer: JoinSealer,
  own: string,
  leader = '',
  trusts: readonly string[] = [],
): string => toBase64(sealFor('addresses', sealer, Buffer.from([own, leader, ...trusts].join('\n'))));

/** @throws JoinError */
function plainAddresses(fields: ReadonlyMap<string, unknown>): readonly string[] | undefined {
  if (fields.get('cluster_addr') === '') return undefined;
  return [text(fields, 'cluster_addr'), fields.has('leader_node_id') ? text(fields, 'leader_cluster_addr') : ''];
}

/** @throws JoinError */
function decryptedLines(fields: ReadonlyMap<string, unknown>, sealer: JoinSealer | undefined): readonly string[] {
  if (!sealer || !fields.has('encrypted_addrs')) return [];
  try {
    return openFor('addresses', sealer, fromBase64(text(fields, 'encrypted_addrs')))
      .toString()
      .split('\n');
  } catch (error) {
    // Callers recognize a node of another cluster by its cluster ID.
    if (error instanceof JoinError && error.code === 'wrong-key') return [];
    throw error;
  }
}

/** Asks a node, for five seconds at most. @param sealer decrypts redacted addresses @throws JoinError */
export async function askWhereabouts(target: JoinTarget, clock: Clock, sealer?: JoinSealer): Promise<Found> {
  const said = await within(clock, ASK_MS_MAX, new JoinError('unreachable', 'no response'), (signal) =>
    askNode(target, WHEREABOUTS_PATH, { clock, signal }),
  );
  const answer = fieldsOf(said, 'answer');
  const clusterId = answer.get('cluster_id');
  const [term, index] = [answer.get('log_last_term'), answer.get('log_last_index')];
  const nodeId = text(answer, 'node_id');
  const decrypted = decryptedLines(answer, sealer);
  const [clusterAddress = '', leaderAddress = ''] = plainAddresses(answer) ?? decrypted;
  return {
    nodeId,
    clusterAddress,
    clusterId: typeof clusterId === 'string' ? clusterId : '',
    isActive: answer.get('active') === true,
    ...(decrypted.length > 2 && { trusts: decrypted.slice(2) }),
    ...(typeof term === 'number' && typeof index === 'number' && { logEnd: { term, index } }),
    ...(answer.has('leader_node_id') && {
      leader: { nodeId: text(answer, 'leader_node_id'), clusterAddress: leaderAddress },
    }),
  };
}
