import { definePath, field, keptSettings, returns, singleton } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import type { Rabbitmq } from './rabbitmq.ts';

/** How long users live. In seconds; 0: as the mount has it. */
export const leaseConfig = singleton<{ readonly ttlSeconds: number; readonly maxTtlSeconds: number }>('config/lease');

const fields = {
  ttl: field.duration('Default lease TTL.', { defaultsToMount: true, default: 0 }),
  max_ttl: field.duration('Maximum lease TTL.', { defaultsToMount: true, default: 0 }),
};

async function storedSettings(view: ReadableView) {
  const found = await leaseConfig.get(view);
  return found && { ttl: found.ttlSeconds, max_ttl: found.maxTtlSeconds };
}

const settingsResponse = returns.settings(fields);

export const leaseConfigPath = definePath('config/lease', {
  fields,
  help: { synopsis: 'Configures the lease TTLs of users.' },
  read: {
    summary: 'The lease configuration',
    response: settingsResponse,
    handler: async (_: Rabbitmq, _fields, { view }) => {
      const data = await storedSettings(view);
      return data && { data };
    },
  },
  update: {
    summary: 'Set the lease configuration',
    response: returns.empty,
    handler: async (_: Rabbitmq, sent, { view, request }): Promise<undefined> => {
      const kept = await keptSettings(request, ['ttl', 'max_ttl'], () => storedSettings(view));
      const { ttl, max_ttl: maxTtl } = { ...sent, ...kept };
      leaseConfig.put(view, { ttlSeconds: ttl, maxTtlSeconds: maxTtl });
    },
  },
});
