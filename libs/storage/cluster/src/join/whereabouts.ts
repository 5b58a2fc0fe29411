import { within } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { JoinTarget } from '../cluster.ts';
import type { LogEnd } from '../host/recovery/member-survey.ts';
import { JoinError } from './join-error.ts';
import { fieldsOf, text } from './join-wire.ts';
import { askNode } from './leader-http.ts';

/** Path below `/v1/`, unauthenticated and served sealed or not: which node this is and where its cluster port is. */
export const WHEREABOUTS_PATH = 'sys/storage/raft/bootstrap/address';

const ASK_MS_MAX = 5000;

/** What a node says of itself, and of the leader if it follows one. It proves nothing. */
export interface Found {
  readonly nodeId: string;
  readonly clusterAddress: string;
  /** Empty: it belongs to none, or cannot tell. */
  readonly clusterId: string;
  readonly leader?: { readonly nodeId: string; readonly clusterAddress: string };
  readonly isActive: boolean;
  /** Older versions do not say. */
  readonly logEnd?: LogEnd;
}

/** Asks a node, for five seconds at most. @throws JoinError */
export async function askWhereabouts(target: JoinTarget, clock: Clock): Promise<Found> {
  const said = await within(clock, ASK_MS_MAX, new JoinError('unreachable', 'no response'), (signal) =>
    askNode(target, WHEREABOUTS_PATH, { clock, signal }),
  );
  const answer = fieldsOf(said, 'answer');
  const clusterId = answer.get('cluster_id');
  const [term, index] = [answer.get('log_last_term'), answer.get('log_last_index')];
  return {
    nodeId: text(answer, 'node_id'),
    clusterAddress: text(answer, 'cluster_addr'),
    clusterId: typeof clusterId === 'string' ? clusterId : '',
    isActive: answer.get('active') === true,
    ...(typeof term === 'number' && typeof index === 'number' && { logEnd: { term, index } }),
    ...(answer.has('leader_node_id') && {
      leader: { nodeId: text(answer, 'leader_node_id'), clusterAddress: text(answer, 'leader_cluster_addr') },
    }),
  };
}
