import type { Hooks } from '@coffer/core-api';

/**
 * On the leader: tells the parts that nodes are leaving, and then runs what takes those out of service.
 *
 * @param isLeaving selects the nodes of this cluster by their IDs
 * @throws what a hook or `takeOut` throws
 */
export async function withNodesLeaving<T>(
  hooks: Pick<Hooks, 'nodesLeaving' | 'nodesStaying'>,
  isLeaving: (nodeId: string) => boolean,
  takeOut: () => Promise<T>,
): Promise<T> {
  try {
    await hooks.nodesLeaving(isLeaving);
    return await takeOut();
  } catch (error) {
    await hooks.nodesStaying(isLeaving);
    throw error;
  }
}
