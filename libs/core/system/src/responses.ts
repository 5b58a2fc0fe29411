import { returns, schema } from '@coffer/sdk';

export const sealStatusResponse = returns.bare({
  type: schema.string('Type of the seal.'),
  initialized: schema.bool('Whether the cluster is initialized.'),
  sealed: schema.bool('Whether the node is sealed.'),
  t: schema.int('Number of key shares required.'),
  n: schema.int('Number of key shares.'),
  progress: schema.int('Shares entered so far.'),
  nonce: schema.string('Nonce of the unseal attempt.'),
  version: schema.string('Version of the server.'),
  build_date: schema.string('Its build date.'),
  commit_date: schema.string('The same as `build_date`.'),
  migration: schema.bool('Whether a seal migration is in progress.'),
  cluster_name: schema.string('Name of the cluster.').optional(),
  cluster_id: schema.string('ID of the cluster.').optional(),
  removed_from_cluster: schema.bool('Whether the node was removed from its cluster.').optional(),
  recovery_seal: schema.bool('Whether it unseals automatically and has recovery keys.'),
  recovery_seal_type: schema.string('Always `shamir`.').optional(),
  fips_mode: schema.bool('Whether the node runs in FIPS mode.').optional(),
  storage_type: schema.string('Type of the storage.'),
  warnings: schema.strings('Problems of the seal.').optional(),
});

export const initStatusResponse = returns.bare({
  initialized: schema.bool('Whether the cluster is initialized.'),
});

export const initResponse = returns.bare({
  keys: schema.strings('Unseal key shares, in hex.'),
  keys_base64: schema.strings('The same in base64.'),
  recovery_keys: schema.strings('Recovery key shares, in hex.').optional(),
  recovery_keys_base64: schema.strings('The same in base64.').optional(),
  root_token: schema.string('The initial root token.'),
});

export const versionsResponse = returns.keyInfo({
  previous_version: schema.string('The version before it.').nullable(),
  timestamp_installed: schema.string('When it first ran (RFC 3339).'),
  build_date: schema.string('Its build date.'),
  commit_date: schema.string('The same as `build_date`.'),
});

export const failingTasksResponse = returns.data({
  total: schema.int('Number of failing background tasks.'),
  tasks: schema.array('The first of them.', {
    mount: schema.string('Path of the mount.'),
    type: schema.string('Type of the task.'),
    name: schema.string('Name of its object.'),
  }),
});

const metricsShape = {
  Gauges: schema
    .array(
      'In the default format: the gauges.',
      schema.object('A gauge.', { Name: schema.string('Its name.'), Value: schema.float('Its value.') }).open(),
    )
    .optional(),
  node_id: schema.string('With `format=history`: ID of the node.').optional(),
  samples: schema
    .array('With `format=history`: the last hour.', {
      end_time: schema.string('End of the interval (RFC 3339).'),
      seconds: schema.float('Its length.'),
      requests: schema.int('Requests served.'),
      client_errors: schema.int('Responses with a 4xx status.'),
      server_errors: schema.int('Responses with a 5xx status.'),
      latency_p50_ms: schema.float('Median latency.').nullable(),
      latency_p99_ms: schema.float('99th percentile of latency.').nullable(),
      leases: schema.int('Number of leases.').nullable(),
    })
    .optional(),
};

export const metricsResponse = returns.bare(
  schema.object('The metrics, in the requested format.', metricsShape).open(),
  { contentTypes: ['text/plain'] },
);

export const openApiResponse = returns.bare(schema.map('An OpenAPI 3.0 document.'));
