import { IMPORT_HEADER, rootRotationStatusShape } from '@coffer/schedule';
import { deleteRootConfig, describeRootConfig, rootConfigFields, writeRootConfig } from '@coffer/schedule/azure';
import { definePath, field, returns, schema } from '@coffer/sdk';
import type { AzureMount } from './azure-mount.ts';
import { DEFAULT_CONFIG, configs } from './config.ts';

const NANOSECONDS = 1e9;
const noEffect = "retries wait from 0.1 to 5 seconds, or as long as Azure's Retry-After header asks";

const fields = {
  ...rootConfigFields,
  resource: field.string('Required audience of access tokens. Defaults to AZURE_AD_RESOURCE of the server.'),
  max_retries: field.int('Maximum number of retries of a request to Azure. Defaults to 3.'),
  retry_delay: field.duration('Initial delay between retries.', {
    default: DEFAULT_CONFIG.retryDelaySeconds,
    noEffect,
  }),
  max_retry_delay: field.duration('Maximum delay between retries.', {
    default: DEFAULT_CONFIG.retryDelaySecondsMax,
    noEffect,
    protection: 'none',
  }),
};

const settingsResponse = returns.settings(fields, [], {
  ...rootRotationStatusShape,
  retry_delay: schema.int('Initial delay between retries, in nanoseconds.'),
  max_retry_delay: schema.int('Maximum delay between retries, in nanoseconds.'),
});

export const configPath = definePath('config', {
  fields,
  headers: [IMPORT_HEADER],
  help: { synopsis: 'Configures the tenant whose tokens are accepted, and the credentials for reading resources.' },
  exists: async (_: AzureMount, _fields, { view }) => (await configs.get(view)) !== undefined,
  read: {
    summary: 'Read the configuration, without the client secret',
    response: settingsResponse,
    handler: async (_: AzureMount, _fields, { view }) => {
      const config = await configs.get(view);
      if (!config) return undefined;
      return {
        data: {
          ...(await describeRootConfig(config, view)),
          resource: config.resource,
          max_retries: config.retriesMax,
          // Vault returns these two in nanoseconds.
          retry_delay: config.retryDelaySeconds * NANOSECONDS,
          max_retry_delay: config.retryDelaySecondsMax * NANOSECONDS,
        },
      };
    },
  },
  update: {
    summary: 'Update the configuration; omitted fields keep their values',
    response: returns.empty,
    handler: async (azure: AzureMount, sent, context): Promise<undefined> => {
      const before = (await configs.get(context.view)) ?? DEFAULT_CONFIG;
      const own = {
        resource: sent.resource ?? before.resource,
        retriesMax: sent.max_retries ?? before.retriesMax,
        retryDelaySeconds: sent.retry_delay,
        retryDelaySecondsMax: sent.max_retry_delay,
      };
      await writeRootConfig(azure, sent, own, context);
    },
  },
  delete: {
    summary: 'Delete the configuration',
    response: returns.empty,
    handler: async (azure: AzureMount, _fields, context): Promise<undefined> => {
      await deleteRootConfig(azure, context);
    },
  },
});
