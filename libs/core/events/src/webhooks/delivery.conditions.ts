import type { ConditionType, Finding } from '@coffer/core-api';
import type { EventService } from '../event-service.ts';

export const webhookFailing: ConditionType<EventService> = {
  code: 'webhook-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The receiver gets no events. Beyond 10,000 queued events, new ones are dropped.',
  remedy: 'Repair the receiver. The command shows its error, or retries the queued events at once.',
  runbook: 'concepts/events.md#delivery',
  detect: async ({ webhooks }) =>
    (await webhooks.all()).flatMap((webhook): Finding | [] => {
      const { name, namespace } = webhook;
      const { attempts = 0, waiting = 0, deliveredMs, fault } = webhooks.state(webhook) ?? {};
      // Failures are not stored, so a new leader knows nothing until its first attempt ends.
      const isUnknown = waiting > 0 && deliveredMs === undefined && fault === undefined;
      if (attempts === 0 && !isUnknown) return [];
      const path = `sys/events/webhooks/${name}`;
      const message = `The webhook ${name} ${isUnknown ? 'has not responded yet' : 'is failing'} (${String(waiting)} queued).`;
      return { namespace, path, isUnknown, message, command: ['coffer write', '-force', `${path}/test`] };
    }),
};
