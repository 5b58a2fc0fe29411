import { returns, schema } from '@coffer/sdk';

export const countsShape = {
  clients: schema.int('All clients.'),
  entity_clients: schema.int('Clients with an entity.'),
  non_entity_clients: schema.int('Clients without one.'),
  distinct_entities: schema.int('The same as `entity_clients`.'),
  non_entity_tokens: schema.int('The same as `non_entity_clients`.'),
  acme_clients: schema.int('Always 0.'),
  secret_syncs: schema.int('Always 0.'),
};

export const namespaceShape = {
  namespace_id: schema.string('ID of the namespace.'),
  namespace_path: schema.string('Its path.'),
  counts: schema.object('Its clients.', countsShape),
  mounts: schema.array('Its auth mounts.', {
    mount_path: schema.string('Path of the mount.'),
    mount_type: schema.string('Its type.'),
    counts: schema.object('Its clients.', countsShape),
  }),
};

const breakdownShape = {
  by_namespace: schema.array('The namespaces, those with most clients first.', namespaceShape),
  months: schema.array('For each month: `timestamp`, `counts`, `namespaces` and `new_clients`.', schema.map()),
};

export const activityResponse = returns.data({
  start_time: schema.string('Start of the period (RFC 3339).'),
  end_time: schema.string('Its end (RFC 3339).'),
  total: schema.object('Clients of all namespaces.', countsShape),
  ...breakdownShape,
});

export const monthlyResponse = returns.data({ ...countsShape, ...breakdownShape });

export const configResponse = returns.data({
  enabled: schema.string('"enable", "disable" or "default-enabled".'),
  default_report_months: schema.int('Number of months to report when a request has no start_time.'),
  retention_months: schema.int('Number of months of data to retain.'),
  queries_available: schema.bool('Whether a past month has counts.').volatile(),
  billing_start_timestamp: schema.string('Start of a report that has no start_time.').volatile(),
  reporting_enabled: schema.bool('Always false.'),
  minimum_retention_months: schema.int('Always 0.'),
});
