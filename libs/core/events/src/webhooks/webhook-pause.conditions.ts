import type { ConditionType, Finding } from '@coffer/core-api';
import type { EventService } from '../event-service.ts';

export const webhookPaused: ConditionType<EventService> = {
  code: 'webhook-paused',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The receiver gets no events from this cluster.',
  remedy: "Make sure that the receiver should get this cluster's events. Those queued so far are discarded.",
  runbook: 'operations/paused-work.md#reasons',
  detect: async ({ webhooks }) =>
    (await webhooks.all()).flatMap((webhook): Finding | [] => {
      if (!webhooks.rests(webhook)) return [];
      const path = `sys/events/webhooks/${webhook.name}`;
      const message = `The webhook ${webhook.name} is paused because it was restored from another cluster.`;
      return { namespace: webhook.namespace, path, message, command: ['coffer write', '-f', path] };
    }),
};
