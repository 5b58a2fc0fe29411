import type { ConditionType, Finding } from '@coffer/core-api';
import type { EventService } from '../event-service.ts';

export const webhookFailing: ConditionType<EventService> = {
  code: 'webhook-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The receiver gets no events. Beyond 10,000 queued events, new ones are dropped.',
  remedy: 'Repair the receiver. The command shows its error, or retries the queued events at once.',
  runbook: 'concepts/events.md#delivery',
  detect: async ({ webhooks }) => {
    const findings: Finding[] = [];
    for (const webhook of await webhooks.all()) {
      const { name, namespace } = webhook;
      const { attempts = 0, waiting = 0, deliveredMs, fault } = webhooks.state(webhook) ?? {};
      // Failures are not stored, so a new leader knows nothing until its first attempt ends.
      const isUnknown = waiting > 0 && deliveredMs === undefined && fault === undefined;
      if (attempts === 0 && !isUnknown) continue;
      // The condition owner-lost-access reports this pause.
      if ((await webhooks.ownerPauseOf(webhook)) !== undefined) continue;
      const path = `sys/events/webhooks/${name}`;
      const message = `The webhook ${name} ${isUnknown ? 'has not responded yet' : 'is failing'} (${String(waiting)} queued).`;
      findings.push({ namespace, path, isUnknown, message, command: ['coffer write', '-force', `${path}/test`] });
    }
    return findings;
  },
};
