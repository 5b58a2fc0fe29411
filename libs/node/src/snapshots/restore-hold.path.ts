import { defineCorePath } from '@coffer/core-define-part';
import { releaseHold } from '@coffer/replication';
import { returns, schema } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { ClusterConditions } from '../conditions/cluster-conditions.ts';
import type { NodeReplication } from '../replication/node-replication.ts';
import { supported } from '../replication/operation-path.ts';

const PAUSED_BY_RESTORE = ['sync-paused', 'webhook-paused', 'snapshot-paused'];

/** `sys/storage/raft/restore-hold`. A hold is a disaster recovery drill that a restore has started. */
export const restoreHoldPath = (
  replication: NodeReplication | undefined,
  cluster: ClusterConditions,
): PathDeclaration<unknown> =>
  defineCorePath('storage/raft/restore-hold', {
    fields: {},
    help: {
      synopsis: 'Shows and ends the quarantine of a restored cluster, and its wait for a takeover.',
      description: 'After the release, the cluster revokes expired leases and rotates credentials.',
    },
    sudo: ['delete'],
    onSecondary: 'serve',
    read: {
      summary: 'Read whether the cluster is in quarantine',
      // The CLI learns from it whether the node that restores supports a hold.
      runs: 'active',
      response: returns.data({
        held: schema.bool('Whether the cluster is in quarantine.'),
        takeover_pending: schema.bool('Whether the expiry of restored leases and scheduled rotations wait.'),
        can_repeat_revocations: schema.bool('Absent if the active node would ignore `repeat_revocations`.'),
      }),
      handler: () => ({
        data: {
          held: replication?.records.isHeld === true,
          takeover_pending: replication?.records.awaitsTakeover === true,
          can_repeat_revocations: true,
        },
      }),
    },
    delete: {
      summary: 'End the quarantine, and take over',
      response: returns.empty,
      handler: (_: unknown, _fields, context) => ({
        afterCommit: async () => {
          await supported(replication).operate((site) => releaseHold(site.context));
          const reports = await cluster.collect({ kind: 'conditions', within: context.request.namespace });
          const found = reports.flatMap(({ conditions }) => conditions).filter(({ isUnknown }) => !isUnknown);
          const codes = PAUSED_BY_RESTORE.filter((code) => found.some(({ type }) => type.code === code)).join(', ');
          if (codes)
            context.warn(
              `some work stays paused until "operator raft snapshot release-hold -resume" (condition: ${codes})`,
            );
          return undefined;
        },
      }),
    },
  });
