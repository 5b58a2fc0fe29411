import { healthCondition } from '../conditions/node-subject.ts';
import type { NodeCondition } from '../conditions/node-subject.ts';

export const membershipConditions: readonly NodeCondition[] = [
  healthCondition({
    code: 'node-uninitialized',
    severity: 'critical',
    scope: 'node',
    effect: 'The node serves no clients.',
    remedy:
      'If the cluster exists, check the storage block and retry_join: the log says why a join fails. ' +
      'Run "coffer operator init" only on the first node of a new cluster.',
    runbook: 'operations/runbooks.md#a-node-does-not-join',
    fromHealth: ({ unavailability }) =>
      unavailability === 'uninitialized' ? { message: 'The node is not initialized.' } : undefined,
  }),
  healthCondition({
    code: 'node-removed',
    severity: 'warning',
    scope: 'node',
    effect: 'The node serves no clients and does not vote.',
    remedy: 'Stop the node. To rejoin, move its storage directory aside, start it with an empty one, and unseal it.',
    runbook: 'operations/runbooks.md#a-node-was-removed',
    fromHealth: ({ data }) =>
      data.removed_from_cluster ? { message: 'The node was removed from the cluster.' } : undefined,
  }),
  {
    code: 'node-unhealthy',
    severity: 'warning',
    scope: 'cluster',
    effect: 'The node cannot take over. At a failure tolerance of 0, the loss of another voter stops the cluster.',
    remedy:
      'Start and unseal the node, or check its disk and network. If it will not return, remove it with ' +
      '"coffer operator raft remove-peer".',
    runbook: 'operations/runbooks.md#a-node-is-down',
    detect: ({ parts }) => {
      const missing = parts.cluster?.missingNodes?.();
      const remedy = 'Start and unseal the node. If it was retired, this ends after an hour.';
      if (missing) return missing.map((node) => ({ node, remedy, message: 'The node at this address is silent.' }));
      const { servers = [], failureTolerance } = parts.raft?.autopilotState() ?? {};
      const message = `The node is silent or far behind. The failure tolerance is ${String(failureTolerance)}.`;
      // A damaged member reports that itself, and must not be restarted.
      return servers
        .filter(({ healthy, isPending, integrity }) => !healthy && !isPending && integrity !== 'damaged')
        .map(({ nodeId, stableSinceMs }) => ({ message, node: nodeId, sinceMs: stableSinceMs }));
    },
  },
];
