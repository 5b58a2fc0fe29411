import { definePath, field, singleton } from '@coffer/sdk';
import type { ReadableView, Response } from '@coffer/sdk';
import type { Nomad } from './nomad.ts';

/** Of all tokens of the mount; 0 for the mount's own. */
interface LeaseTerms {
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
}

const terms = singleton<LeaseTerms>('config/lease');

export const leaseTermsOf = async (view: ReadableView): Promise<LeaseTerms> =>
  (await terms.get(view)) ?? { ttlSeconds: 0, maxTtlSeconds: 0 };

export const leasePath = definePath('config/lease', {
  fields: {
    ttl: field.duration("Default lease TTL. Default: the mount's default TTL."),
    max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL."),
  },
  help: { synopsis: 'Configures the leases of tokens.' },
  read: {
    summary: 'The lease configuration',
    handler: async (_: Nomad, _fields, { view }): Promise<Response | undefined> => {
      const found = await terms.get(view);
      return found && { data: { ttl: found.ttlSeconds, max_ttl: found.maxTtlSeconds } };
    },
  },
  update: {
    summary: 'Replace the lease configuration',
    handler: (_: Nomad, { ttl = 0, max_ttl: maxTtl = 0 }, { view }): undefined => {
      terms.put(view, { ttlSeconds: ttl, maxTtlSeconds: maxTtl });
    },
  },
  delete: {
    summary: 'Delete the lease configuration',
    handler: (_: Nomad, _fields, { view }): undefined => {
      terms.delete(view);
    },
  },
});
