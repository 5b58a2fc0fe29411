import type { Clock } from '@coffer/kernel';
import { JoinError, askWhereabouts } from '@coffer/cluster';
import type { JoinSource, JoinTargets, JoinTarget } from '@coffer/cluster';
import { badRequest } from '@coffer/sdk';

/**
 * Whether this node is to begin the cluster of its `retry_join`, without anybody: all nodes there answer, none belongs
 * to a cluster, and of their names this node's is the first. A node that is silent may hold the data of a cluster.
 *
 * @param sources of `configured`: only of nodes that are named is it known that they are all
 */
export async function isFirstNode(
  self: string,
  sources: readonly JoinSource[],
  configured: JoinTargets,
  clock: Clock,
): Promise<boolean> {
  if (!sources.every(({ kind }) => kind === 'address')) return false;
  try {
    const found = await Promise.all((await configured.now()).map((target) => askWhereabouts(target, clock)));
    return found.every(({ nodeId, clusterId }) => clusterId === '' && nodeId >= self);
  } catch (error) {
    if (error instanceof JoinError) return false;
    throw error;
  }
}

/** There is no process yet: as while the first node of a cluster is set up before the others. */
const NOBODY_THERE: ReadonlySet<unknown> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
]);

/**
 * Refuses to begin a cluster on a node whose `retry_join` leads to one, or to nodes that cannot be asked: what keeps
 * the node from joining (another certificate authority, say) would otherwise end in two clusters with different keys.
 *
 * @throws RequestError `bad-request`, which says what to do
 */
export async function refuseSecondCluster(configured: JoinTargets, clock: Clock): Promise<void> {
  const reasons = await Promise.all((await configured.now()).map((target) => reasonToJoin(target, clock)));
  const reason = reasons.find((some) => some !== undefined);
  if (reason === undefined) return;
  throw badRequest(
    `${reason}. This node has retry_join configured. To initialize a new cluster, remove retry_join and restart it`,
  );
}

async function reasonToJoin(target: JoinTarget, clock: Clock): Promise<string | undefined> {
  const { leaderApiAddress: address } = target;
  try {
    const { clusterId } = await askWhereabouts(target, clock);
    return clusterId === ''
      ? undefined
      : `${address} is already initialized: unseal it, then unseal this node with the same keys`;
  } catch (error) {
    if (!(error instanceof JoinError)) throw error;
    const { cause } = error;
    if (cause instanceof Error && 'code' in cause && NOBODY_THERE.has(cause.code)) return undefined;
    return `cannot check whether ${address} is already initialized (${error.message})`;
  }
}
