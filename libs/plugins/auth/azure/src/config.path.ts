import {
  IMPORT_HEADER,
  RetiredCredentials,
  applyRootRotationFields,
  describeRootRotation,
  rootRotationFields,
  rootRotationStatusShape,
} from '@coffer/schedule';
import {
  applyIdentityTokenFields,
  badRequest,
  credentialGuard,
  definePath,
  describeIdentityToken,
  field,
  identityTokenFields,
  returns,
  schema,
} from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import type { AzureMount } from './azure-mount.ts';
import { DEFAULT_CONFIG, cloudOf, configs } from './config.ts';
import type { Config } from './config.ts';
import { rootRotation } from './rotate-root.path.ts';

const NANOSECONDS = 1e9;
const noEffect = "retries wait from 0.1 to 5 seconds, or as long as Azure's Retry-After header asks";

const fields = {
  tenant_id: field.string('ID of the Entra ID tenant. Defaults to AZURE_TENANT_ID of the server.'),
  resource: field.string('Required audience of access tokens. Defaults to AZURE_AD_RESOURCE of the server.'),
  environment: field.string('AzurePublicCloud (the default), AzureUSGovernmentCloud or AzureChinaCloud.'),
  client_id: field.string('Client ID of the application or managed identity that reads Azure resources.'),
  client_secret: field.string("Client secret of the application. Defaults to the server's own Azure identity.", {
    secret: true,
  }),
  root_password_ttl: field.duration('Lifetime of the client secrets that rotate-root creates. Defaults to 4380h.', {
    secret: false,
  }),
  max_retries: field.int('Maximum number of retries of a request to Azure. Defaults to 3.'),
  retry_delay: field.duration('Initial delay between retries.', {
    default: DEFAULT_CONFIG.retryDelaySeconds,
    noEffect,
  }),
  max_retry_delay: field.duration('Maximum delay between retries.', {
    default: DEFAULT_CONFIG.retryDelaySecondsMax,
    noEffect,
  }),
  ...identityTokenFields,
  ...rootRotationFields,
};

function applyFields(sent: FieldValues<typeof fields>, before: Config = DEFAULT_CONFIG): Config {
  const credentials = {
    tenantId: sent.tenant_id ?? before.tenantId,
    clientId: sent.client_id ?? before.clientId,
    clientSecret: sent.client_secret ?? before.clientSecret,
  };
  // Credentials that an operator writes take the place of a rotation in progress.
  const isKept =
    sent.client_secret === undefined &&
    credentials.clientId === before.clientId &&
    credentials.tenantId === before.tenantId;
  return {
    ...credentials,
    ...(isKept && { secretKeyId: before.secretKeyId, rotation: before.rotation }),
    resource: sent.resource ?? before.resource,
    environment: sent.environment ?? before.environment,
    identityToken: applyIdentityTokenFields(sent, before.identityToken),
    secretTtlSeconds: (sent.root_password_ttl ?? before.secretTtlSeconds) || DEFAULT_CONFIG.secretTtlSeconds,
    retriesMax: sent.max_retries ?? before.retriesMax,
    retryDelaySeconds: sent.retry_delay,
    retryDelaySecondsMax: sent.max_retry_delay,
    ...applyRootRotationFields(sent, before),
  };
}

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
          tenant_id: config.tenantId,
          resource: config.resource,
          environment: config.environment,
          client_id: config.clientId,
          root_password_ttl: config.secretTtlSeconds,
          max_retries: config.retriesMax,
          // Vault returns these two in nanoseconds.
          retry_delay: config.retryDelaySeconds * NANOSECONDS,
          max_retry_delay: config.retryDelaySecondsMax * NANOSECONDS,
          ...describeIdentityToken(config.identityToken),
          ...describeRootRotation(config),
          ...(await rootRotation.describeStatus(view)),
        },
      };
    },
  },
  update: {
    summary: 'Update the configuration; omitted fields keep their values',
    response: returns.empty,
    handler: async (azure: AzureMount, sent, context): Promise<undefined> => {
      const { view } = context;
      const guard = await credentialGuard(context);
      const before = await configs.get(view);
      const config = applyFields(sent, before);
      const { environment, clientId, clientSecret, identityToken } = azure.complete(config);
      const cloud = cloudOf(environment);
      const isSecretKept = clientSecret !== '' && sent.client_secret === undefined;
      const isMoved = (): boolean =>
        cloud !== cloudOf(before?.environment || (azure.environment.AZURE_ENVIRONMENT ?? ''));
      if (isSecretKept && isMoved()) {
        if (config.clientSecret === '')
          throw badRequest("client_secret is required when environment changes: the server's own is not sent there");
        guard({ credential: 'client_secret', change: 'environment changes' });
      }
      if (clientSecret !== '' && identityToken.audience !== '')
        throw badRequest("only one of 'client_secret' or 'identity_token_audience' can be set");
      if (identityToken.audience !== '' && clientId === '')
        throw badRequest('client_id is required with identity_token_audience');
      await rootRotation.reschedule(azure, context, before, config);
      const stored = before?.clientSecret;
      const write = {
        field: 'client_secret',
        sent: sent.client_secret,
        stored,
        isMoved: before !== undefined && stored !== '' && azure.isMoved(before, config),
      };
      const isOutdated = await new RetiredCredentials(azure.mount, view).keepsStored(context, write);
      const after = isOutdated ? applyFields({ ...sent, client_secret: undefined }, before) : config;
      await azure.fallbacks.record(context, { before, after });
      configs.put(view, after);
    },
  },
  delete: {
    summary: 'Delete the configuration',
    response: returns.empty,
    handler: async (azure: AzureMount, _fields, { view, warn }): Promise<undefined> => {
      await rootRotation.reschedule(azure, { view, warn }, await configs.get(view), undefined);
      configs.delete(view);
      new RetiredCredentials(azure.mount, view).clear();
      azure.fallbacks.clear(view);
    },
  },
});
