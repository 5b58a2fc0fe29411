import { definePath, field, keptSettings, returns, singleton } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import type { Nomad } from './nomad.ts';

/** Of all tokens of the mount; 0 for the mount's own. */
interface LeaseTerms {
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
}

const terms = singleton<LeaseTerms>('config/lease');

export const leaseTermsOf = async (view: ReadableView): Promise<LeaseTerms> =>
  (await terms.get(view)) ?? { ttlSeconds: 0, maxTtlSeconds: 0 };

const fields = {
  ttl: field.duration("Default lease TTL. Default: the mount's default TTL.", { defaultsToMount: true }),
  max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL.", { defaultsToMount: true }),
};

async function storedSettings(view: ReadableView) {
  const found = await terms.get(view);
  return found && { ttl: found.ttlSeconds, max_ttl: found.maxTtlSeconds };
}

const settingsResponse = returns.settings(fields);

export const leasePath = definePath('config/lease', {
  fields,
  help: { synopsis: 'Configures the leases of tokens.' },
  read: {
    summary: 'The lease configuration',
    response: settingsResponse,
    handler: async (_: Nomad, _fields, { view }) => {
      const data = await storedSettings(view);
      return data && { data };
    },
  },
  update: {
    summary: 'Update the lease configuration',
    response: returns.empty,
    handler: async (_: Nomad, sent, { view, request }): Promise<undefined> => {
      const kept = await keptSettings(request, ['ttl', 'max_ttl'], () => storedSettings(view));
      const { ttl = 0, max_ttl: maxTtl = 0 } = { ...sent, ...kept };
      terms.put(view, { ttlSeconds: ttl, maxTtlSeconds: maxTtl });
    },
  },
  delete: {
    summary: 'Delete the lease configuration',
    response: returns.empty,
    handler: (_: Nomad, _fields, { view }): undefined => {
      terms.delete(view);
    },
  },
});
