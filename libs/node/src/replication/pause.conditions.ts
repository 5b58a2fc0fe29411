import { END_COMMANDS, isInEffect } from '@coffer/core-records';
import { PAUSE_MS, awaitsConfirmation, enabledSite, unconfirmedOf } from '@coffer/replication';
import type { NodeCondition } from '../conditions/node-subject.ts';

const RELEASE = END_COMMANDS['restore-hold'];
const RESUME = END_COMMANDS['dr-drill'];
const EFFECT_ON_COPY =
  'Lease revocations, rotations, sync, webhooks and scheduled snapshots are paused, and sys/health returns 472. ' +
  'New certificates are unusable, and new batch tokens stop working when the pause ends.';
const NOT_SERVING = 'This DR primary serves no clients until its secondaries confirm its role.';

export const pauseConditions: readonly NodeCondition[] = [
  {
    code: 'restore-hold',
    severity: 'warning',
    scope: 'cluster',
    effect: EFFECT_ON_COPY,
    remedy: 'Make sure that no other cluster uses the restored credentials: this one will revoke and rotate them.',
    runbook: 'operations/backups.md#restore-in-quarantine',
    detect: ({ node }) =>
      isInEffect(node, 'restore-hold')
        ? [{ message: 'This cluster is in a restore quarantine.', command: [RELEASE] }]
        : [],
    fromHealth: ({ data, unavailability }) => {
      if (unavailability !== 'secondary' || data.replication_dr_mode === 'secondary') return undefined;
      return {
        message:
          'This cluster is in a restore quarantine or a DR drill: "coffer operator replication status" shows which.',
        remedy:
          'If no other cluster uses its credentials, log in. ' +
          `"${RELEASE}" ends a quarantine, and "${RESUME}" a drill.`,
      };
    },
  },
  {
    code: 'dr-drill',
    severity: 'warning',
    scope: 'cluster',
    effect: EFFECT_ON_COPY,
    remedy:
      'Link this cluster as a secondary again. Only if the primary is lost, run the command to take over from it.',
    runbook: 'operations/replication.md#drill',
    detect: ({ node }) =>
      isInEffect(node, 'dr-drill') ? [{ message: 'This cluster is in a DR drill.', command: [RESUME] }] : [],
  },
  {
    code: 'primary-unconfirmed',
    severity: 'critical',
    scope: 'cluster',
    effect:
      'After an outage, background work such as lease expiry is paused. With require_confirmation, requests fail.',
    remedy:
      'Reconnect the secondaries, or make sure that none was promoted and resume this cluster. Without a token, ' +
      'create the file dr-resume in the Raft storage directory of the active node.',
    runbook: 'operations/replication.md#a-primary-is-unconfirmed',
    detect: ({ node, life }) => {
      const records = life.replication?.records;
      if (records && unconfirmedOf(records)?.cause === 'replaced')
        return [
          { message: 'Another site has replaced this primary.', remedy: 'Send clients there. Do not resume this one.' },
        ];
      const untilMs = records && enabledSite(records)?.pausedUntilMs;
      const sinceMs = untilMs && untilMs - PAUSE_MS;
      if (records && awaitsConfirmation(records)) return [{ message: NOT_SERVING, sinceMs, command: [RESUME] }];
      const message = 'This DR primary has restarted without a secondary: background work waits for up to 15 minutes.';
      return isInEffect(node, 'primary-unconfirmed') ? [{ message, sinceMs, command: [RESUME] }] : [];
    },
    // Of a primary that serves clients, the health does not tell whether it is paused or was resumed.
    fromHealth: ({ data, unavailability }) =>
      data.replication_dr_unconfirmed && unavailability === 'stale' ? { message: NOT_SERVING } : undefined,
  },
];
