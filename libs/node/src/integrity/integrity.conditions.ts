import type { Finding } from '@coffer/core-api';
import type { NodeCondition } from '../conditions/node-subject.ts';

const unknown = (message: string): Finding => ({
  isUnknown: true,
  message,
  remedy: "Check again later. If it stays unknown, see the active node's log.",
});

/** The mismatch is certain, but no node may be blamed for it yet. */
const UNDECIDED: Finding = {
  message: 'Members have different digests. Which is wrong is unknown until the other members are compared.',
  remedy: 'Repair no node yet. Start and unseal all members, and check again.',
};

export const integrityConditions: readonly NodeCondition[] = [
  {
    code: 'digest-mismatch',
    severity: 'critical',
    scope: 'cluster',
    effect: 'Clients may get different data from different nodes.',
    remedy: 'If the node is active, step it down. "coffer operator raft verify" then gives the way to repair it.',
    runbook: 'operations/runbooks.md#the-data-on-disk-is-corrupt',
    detect: ({ parts }) => {
      const servers = parts.raft?.autopilotState()?.servers ?? [];
      const ofNodes = servers.flatMap(({ nodeId: node, integrity, healthy }): Finding[] => {
        if (integrity === 'differs') return [{ node, message: "The node's digest is not that of most members." }];
        return integrity === 'unknown' && healthy ? [{ node, ...unknown("The node's data is not compared yet.") }] : [];
      });
      const isUndecided = servers.some(({ integrity }) => integrity === 'undecided');
      return isUndecided ? [UNDECIDED, ...ofNodes] : ofNodes;
    },
  },
  {
    code: 'records-undecryptable',
    severity: 'critical',
    scope: 'cluster',
    effect: 'Reads of these records and automated snapshots fail, and no secondary accepts a new copy.',
    remedy:
      'Keep your earlier snapshots. Rewrite or delete the objects that "coffer operator raft verify" names, or ' +
      'restore a snapshot. The check repeats every 10 minutes, and on a new active node.',
    runbook: 'operations/backups.md#records-that-do-not-decrypt',
    detect: ({ life }) => {
      const { status = 'verified', counts } = life.decryptionCheck?.status ?? {};
      if (status === 'failed') return [{ message: `Stored records that do not decrypt: ${String(counts?.failed)}.` }];
      return status === 'verified' ? [] : [unknown(`The status of the decryption check is "${status}".`)];
    },
  },
];
