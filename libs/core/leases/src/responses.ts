import { returns, schema } from '@coffer/sdk';

export const leaseResponse = returns.data({
  id: schema.string('ID of the lease.'),
  path: schema.string('The path that created it.'),
  issue_time: schema.string('When it was created (RFC 3339).').nullable(),
  expire_time: schema.string('When it expires (RFC 3339).').nullable(),
  last_renewal: schema.string('When it was last renewed (RFC 3339).').nullable(),
  renewable: schema.bool('Whether it can be renewed.'),
  ttl: schema.int('Seconds left.'),
});

export const countResponse = returns.data({
  lease_count: schema.int('Number of irrevocable leases.'),
  counts: schema.record('Their number by mount accessor.', schema.int()),
});

export const irrevocableResponse = returns.data({
  lease_count: schema.int('Number of leases listed.'),
  leases: schema.array('The irrevocable leases.', {
    lease_id: schema.string('ID of the lease.'),
    mount_id: schema.string('Accessor of its mount.'),
    error: schema.string('Why its revocation failed.'),
  }),
});
