import { returns, schema } from '@coffer/sdk';
import { GROUPINGS } from './rate-limit.ts';

const scopeShape = {
  name: schema.string('Name of the quota.'),
  path: schema.string('Where it applies; empty for everywhere.'),
  role: schema.string('The login role to which it applies.'),
  inheritable: schema.bool('Whether it applies in child namespaces.'),
};

export const leaseCountShape = {
  ...scopeShape,
  type: schema.enum('Type of the quota.', ['lease-count']),
  max_leases: schema.int('Maximum number of leases.'),
  counter: schema.int('Current number of leases.').volatile(),
};

export const rateLimitShape = {
  ...scopeShape,
  type: schema.enum('Type of the quota.', ['rate-limit']),
  rate: schema.float('Requests allowed per interval.'),
  interval: schema.int('The interval, in seconds.'),
  block_interval: schema.int('Seconds for which a client over the limit is blocked.'),
  group_by: schema.enum('Which requests share a limit.', GROUPINGS),
  secondary_rate: schema.float('Rate of requests without an entity.'),
};

export const configResponse = returns.data({
  enable_rate_limit_audit_logging: schema.bool('Whether rejected requests are audited.'),
  enable_rate_limit_response_headers: schema.bool('Whether responses have rate limit headers.'),
  rate_limit_exempt_paths: schema.strings('Exempt paths, relative to each namespace.'),
  absolute_rate_limit_exempt_paths: schema.strings('Exempt paths, including their namespace.').nullable(),
});

export const limitsShape = {
  max_storage_bytes: schema.int('Limit on stored bytes; -1 for none.'),
  max_mounts: schema.int('Limit on mounts; -1 for none.'),
  max_namespaces: schema.int('Limit on descendant namespaces; -1 for none.'),
  max_tokens: schema.int('Limit on tokens; -1 for none.'),
  max_plugin_processes: schema.int('Limit on plugin processes; -1 for none.'),
};

const usageShape = {
  path: schema.string('Full path of the namespace.'),
  usage: schema.object('Usage with its descendants. A value is null until it has been counted.', {
    storage_bytes: schema.int('Stored bytes.').nullable(),
    mounts: schema.int('Mounts.').nullable(),
    namespaces: schema.int('Descendant namespaces.').nullable(),
    tokens: schema.int('Tokens.').nullable(),
    plugin_processes: schema.int('Plugin processes.').nullable(),
  }),
};

export const tenantShape = { ...usageShape, usage: usageShape.usage.volatile(), ...limitsShape };

export const usageResponse = returns.data({
  ...usageShape,
  quotas: schema.array('Quotas of the namespace and its ancestors.', { path: usageShape.path, ...limitsShape }),
});
