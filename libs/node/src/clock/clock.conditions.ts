import { healthCondition } from '../conditions/node-subject.ts';
import type { NodeCondition } from '../conditions/node-subject.ts';
import { observationMs } from './trusted-time.ts';

const minutes = (ms: number): string => `${String(Math.ceil(ms / 60_000))} min`;

const CONFIRM = ['coffer operator clock confirm'] as const;
const AFTER_JUMP = {
  severity: 'warning',
  scope: 'cluster',
  remedy:
    "Compare the nodes' time with an independent clock. If it is wrong, correct it. Only if it is right, confirm it.",
  runbook: 'operations/runbooks.md#the-clock-jumped',
} as const;

export const clockConditions: readonly NodeCondition[] = [
  healthCondition({
    ...AFTER_JUMP,
    code: 'clock-hold',
    effect:
      'Credentials that expired in the skipped time are rejected, but not revoked. Work that was due in it waits.',
    fromHealth: ({ data: { clock_hold_remaining_seconds: seconds } }) => {
      const message = `The clock jumped ahead, or the cluster was down. The grace period ends in ${String(seconds)} s.`;
      return seconds ? { message, command: CONFIRM } : undefined;
    },
  }),
  {
    ...AFTER_JUMP,
    code: 'clock-unconfirmed',
    effect: 'Tidy keeps expired certificates, deny list entries and replay records that much longer.',
    detect: ({ life }) => {
      const { wallMs, confirmedMs, holdMs, observedMs = 0 } = life.clockHold.state();
      const lagMs = wallMs - confirmedMs;
      if (holdMs > 0 || lagMs <= 0) return [];
      const message =
        `The confirmed time is ${minutes(lagMs)} behind after a clock jump or an outage. ` +
        `It catches up after ${minutes(observationMs(lagMs) - observedMs)} more of uptime.`;
      return [{ message, command: CONFIRM }];
    },
  },
  healthCondition({
    code: 'clock-skew',
    severity: 'critical',
    scope: 'node',
    effect: 'The node does not lead, and validates no tokens.',
    remedy: 'Fix the time synchronization of the node, or of its database. The node recovers without a restart.',
    runbook: 'operations/runbooks.md#a-clock-is-out-of-sync',
    fromHealth: ({ data }) =>
      data.storage_status === 'clock' ? { message: "The node's clock is out of sync with the cluster." } : undefined,
  }),
];
