import { defineCorePath } from '@coffer/core-define-part';
import { conditionShape } from '@coffer/core-system';
import type { NodeOperations } from '@coffer/core-system';
import { returns, schema } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { ClusterConditions, NodeReport } from './cluster-conditions.ts';
import { NODE_UNREACHABLE } from './condition-types.ts';
import { conditionData, limited } from './condition.ts';
import type { Condition, ConditionData } from './condition.ts';
import { visibleConditions } from './visible-conditions.ts';

/** From the worst to the best. */
const STATUSES = ['critical', 'warning', 'unknown', 'ok'] as const;
type Status = (typeof STATUSES)[number];

const FAILURES = {
  unreachable: { message: 'The node did not respond.' },
  'older-release': { message: 'The node runs a release that reports no conditions.', remedy: 'Upgrade the node.' },
};

const WITHOUT_LEADER: Condition = {
  type: NODE_UNREACHABLE,
  isUnknown: true,
  message: 'No active node responded, so the conditions of the cluster and its namespaces are unknown.',
};

const ON_SECONDARY =
  'This cluster is a replication secondary. Only the primary reports the conditions of namespaces and their mounts.';

const WITHOUT_PRIMARY: Condition = {
  ...WITHOUT_LEADER,
  message: ON_SECONDARY,
  remedy: 'Run the check on the primary.',
};

function statusOf({ status, severity }: ConditionData): Status {
  if (status === 'unknown') return status;
  return severity === 'critical' ? severity : 'warning';
}

const byUrgency = (a: ConditionData, b: ConditionData): number =>
  STATUSES.indexOf(statusOf(a)) - STATUSES.indexOf(statusOf(b)) || a.code.localeCompare(b.code);

const conditionsOf = ({ node, failure, conditions }: NodeReport): readonly Condition[] =>
  failure ? [{ type: NODE_UNREACHABLE, node: node.nodeId, isUnknown: true, ...FAILURES[failure] }] : conditions;

const response = returns.data({
  status: schema.enum('The worst among the conditions; `ok` if there are none.', STATUSES),
  conditions: schema.array('What is wrong or unknown, the most urgent first.', conditionShape),
  nodes: schema.array('The nodes that were asked. Empty outside of the root namespace.', {
    id: schema.string('ID of the node.'),
    api_address: schema.string('Its API address.'),
    responded: schema.bool('Whether it reported its conditions.'),
  }),
});

/** `sys/conditions`. Each node serves it itself, so that it works without a quorum. */
export const conditionsPath = (
  cluster: ClusterConditions,
  node: Pick<NodeOperations, 'replicationMode'>,
): PathDeclaration<unknown> =>
  defineCorePath('conditions', {
    fields: {},
    help: { synopsis: 'Lists what is wrong with the cluster, or with a namespace and its descendants.' },
    rootNamespaceOnly: false,
    onSecondary: 'serve',
    serveDespiteAuditFailure: true,
    neverWrapped: true,
    // `coffer status` reads it with whatever token is at hand.
    keepsUseCount: true,
    harmless: 'reads',
    read: {
      summary: 'List conditions',
      runs: 'local',
      response,
      handler: async (_: unknown, _fields, context) => {
        const within = context.request.namespace;
        const reports = await cluster.collect({ kind: 'conditions', within });
        const missing = reports.some(({ isLeader }) => isLeader) ? [] : [WITHOUT_LEADER];
        if (node.replicationMode?.() === 'secondary') {
          if (within.path === '') context.warn(ON_SECONDARY);
          else missing.push(WITHOUT_PRIMARY);
        }
        const visible = visibleConditions(reports.flatMap(conditionsOf), context);
        const conditions = [...limited(visible), ...missing].map(conditionData).sort(byUrgency);
        const nodes = (within.path === '' ? reports : []).map(({ node: { nodeId, apiAddress }, failure }) => ({
          id: nodeId,
          api_address: apiAddress,
          responded: failure === undefined,
        }));
        return { data: { status: conditions[0] ? statusOf(conditions[0]) : 'ok', conditions, nodes } };
      },
    },
  });
