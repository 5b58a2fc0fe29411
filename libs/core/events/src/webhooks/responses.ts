import { OWNER } from '@coffer/core-api';
import { returns, schema } from '@coffer/sdk';

export const webhookShape = {
  name: schema.string('Name of the webhook.'),
  url: schema.string('Where events are sent.'),
  event_types: schema.strings('Patterns of the event types that it receives.'),
  namespaces: schema.strings('Patterns of further namespaces.'),
  filter: schema.string('Filter expression.'),
  ca_pem: schema.string('CA certificates of the receiver.'),
  owner: OWNER,
  waiting: schema.int('Events that await delivery.').volatile(),
  missed: schema.int('Events that were dropped.').volatile(),
  failed_attempts: schema.int('Consecutive failed deliveries.').volatile(),
  last_error: schema.string('Why the last delivery failed, or why the webhook is paused.').volatile(),
  last_delivery: schema.string('Time of the last successful delivery (RFC 3339).').nullable().volatile(),
};

const outcomeShape = {
  delivered: schema.bool('Whether the receiver accepted the event.'),
  error: schema.string('Why it did not.'),
};

export const deliveryShape = {
  time: schema.string('Time of the attempt (RFC 3339).'),
  event_id: schema.string('ID of the event.'),
  event_type: schema.string('Its type.'),
  path: schema.string('The path that it concerns.'),
  ...outcomeShape,
};

export const deliveriesResponse = returns.data({
  deliveries: schema.array('The latest attempts.', deliveryShape),
});

export const testResponse = returns.data(outcomeShape);

export const secretResponse = returns.data(
  {
    secret: schema.string('The generated signing secret. It is returned only once.'),
  },
  { optional: true },
);

export const configResponse = returns.data({
  allowed_internal_addresses: schema.strings('Private addresses that webhooks may reach.'),
});
