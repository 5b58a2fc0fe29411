import { definePart } from '@coffer/core-define-part';
import { EventService } from './event-service.ts';
import { eventRecordKinds } from './record-kinds.ts';
import { subscribePath } from './subscribe.path.ts';
import { webhookPaths } from './webhooks/webhooks.path.ts';
import { webhookFailing } from './webhooks/delivery.conditions.ts';
import { webhookPaused } from './webhooks/webhook-pause.conditions.ts';

/** What mounts do, told to those who listen. */
export const events = definePart({
  name: 'events',
  needs: [],
  uses: ['authorizer', 'namespaces', 'owners', 'tokens'],
  create: ({ barrier, log, ...context }) =>
    new EventService({ ...context, backend: barrier, log: log.named('core').named('events') }),
  start: (service) => service.start(),
  background: { webhook: (service) => service.webhooks.activate() },
  deactivate: (service) => service.webhooks.deactivate(),
  stop: (service) => service.stop(),
  hooks: (service) => ({
    namespaceRemoved: (tx, { path }) => service.forgetNamespace(tx, path),
    ownedBy: (within, entityIds) => service.ownedBy(within, entityIds),
  }),
  records: eventRecordKinds,
  conditions: [webhookPaused, webhookFailing],
  paths: [subscribePath, ...webhookPaths],
});
