import type { ConditionInfo } from '@coffer/core-api';
import { healthCondition } from '../conditions/node-subject.ts';
import type { NodeCondition } from '../conditions/node-subject.ts';

/** Writes are rejected before they reach the reserve, so a disk that they fill stops short of it. */
const LARGE_WRITE_BYTES = 1 << 20;

interface StatusCondition extends Omit<ConditionInfo, 'severity' | 'scope'> {
  /** The values of `storage_status`, each with its remedy unless that is the general one. */
  readonly statuses: Readonly<Record<string, string | undefined>>;
}

const statusCondition = ({ statuses, ...info }: StatusCondition): NodeCondition =>
  healthCondition({
    ...info,
    severity: 'critical',
    scope: 'node',
    fromHealth: ({ data: { storage_status: status = '', storage_error: error = '' } }) =>
      status in statuses ? { message: `Storage status "${status}": ${error}.`, remedy: statuses[status] } : undefined,
  });

const BY_STATUS: readonly StatusCondition[] = [
  {
    code: 'no-leader',
    effect: 'Requests to the node fail with 503.',
    remedy:
      'Start and unseal the other nodes, and check the cluster port both ways. Do not restart this one. ' +
      'If most voters are lost for good, follow the runbook.',
    runbook: 'operations/runbooks.md#lost-quorum',
    statuses: { 'no-leader': undefined },
  },
  {
    code: 'storage-failing',
    effect: 'The node cannot write. Unless another node can, requests wait or fail.',
    remedy: "Repair the volume or the database: the node's log has the error.",
    runbook: 'operations/runbooks.md#health-check-returns-474',
    statuses: {
      failed: undefined,
      full: 'Free space or enlarge the volume. Delete nothing in the storage directory, and do not restart the node.',
      stuck: 'Check the volume (dmesg). Do not restart the node: it resumes when the write completes.',
      slow: "Reduce the database's load, or the latency to it. Do not restart the node.",
      'read-only': "Check the database's free space, its user's privileges, and that it is the primary.",
    },
  },
  {
    code: 'storage-damaged',
    effect: 'The node will not start again. Unless an intact node leads, snapshots and reads of damaged records fail.',
    remedy: 'Do not restart the node. "coffer operator raft verify" names the damaged records, and the way to repair.',
    runbook: 'operations/runbooks.md#the-data-on-disk-is-corrupt',
    statuses: { damaged: undefined },
  },
  {
    code: 'storage-rolled-back',
    effect: 'Acknowledged writes may be lost, including revocations. With Raft, the node does not serve or vote.',
    remedy: 'Start and unseal the other nodes. The node then rejoins, unless its status says that it cannot.',
    runbook: 'operations/runbooks.md#nodes-were-rolled-back',
    statuses: {
      outdated: undefined,
      diverged: "Back up this node's storage directory. Then follow the runbook to keep its data, or the others'.",
      'went-back': 'Find out who restored the database, and repeat the lost revocations. Then restart the node.',
    },
  },
];

/** See `NodeStatus.storageCondition`. */
export const conditionOfStatus = (status = ''): string | undefined =>
  status === 'went-back' ? undefined : BY_STATUS.find(({ statuses }) => status in statuses)?.code;

export const storageConditions: readonly NodeCondition[] = [
  ...BY_STATUS.map(statusCondition),
  {
    code: 'disk-nearly-full',
    severity: 'critical',
    scope: 'node',
    effect: 'Requests that add data fail with 507, unless a quorum goes on without the node.',
    remedy: 'Move other files off the volume, enlarge it, delete secrets, or lower min_free_space.',
    runbook: 'operations/runbooks.md#the-disk-is-nearly-full',
    detect: ({ parts }) => {
      const shortage = parts.backend.spaceShortage?.(LARGE_WRITE_BYTES, 'node');
      return shortage
        ? [{ message: `The disk is down to its reserve of ${String(shortage.reserveBytes)} bytes.` }]
        : [];
    },
  },
];
