import type { CloudAccess } from '@coffer/cloud-client';
import { assertionTokenRequest } from '@coffer/cloud-client/azure';
import type { AzureApplication } from '@coffer/cloud-client/azure';
import { environmentAccess, machineAccess, secretAccess } from '@coffer/cloud-client/azure-access';
import type { Environment } from '@coffer/cloud-client/azure-access';
import { AZURE_CLOUD_NAMES, findAzureCloud } from '@coffer/cloud-client/azure-clouds';
import type { AzureCloud } from '@coffer/cloud-client/azure-clouds';
import { badRequest } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';
import type { AzureDestination } from '@coffer/secret-store';
import { baseUrl, credentialsRequired, endpointOverride, rejectFields, required } from '@coffer/secret-store/client';
import type { TagRules } from '@coffer/secret-store/client';

export const SERVICE = 'Azure Key Vault';

export const TAGS: TagRules = {
  vaultTag: 'hashicorp:vault',
  countMax: 15,
  key: /^.{1,512}$/,
  value: /^.{0,256}$/,
  expected: 'up to 512 characters in the key and 256 in the value',
};

export function vaultUrl(settings: AzureDestination): string {
  const url = baseUrl('key_vault_uri', settings.key_vault_uri);
  if (url !== new URL(url).origin) throw badRequest('key_vault_uri: expected a URL without a path');
  return url;
}

export function credentialsOf(settings: AzureDestination, { identityToken, nodeIdentity }: StoreAccess): CloudAccess {
  // Vault documents "cloud" as the default.
  const cloud = findAzureCloud(settings.cloud === 'cloud' ? '' : (settings.cloud ?? ''));
  if (!cloud) throw badRequest(`cloud: expected one of ${AZURE_CLOUD_NAMES}`);
  if (identityToken) {
    rejectFields(settings, ['client_secret'], 'with identity_token_audience');
    const application = applicationOf(settings, cloud, {});
    const tokenRequest = async () => assertionTokenRequest(application, await identityToken());
    return { service: SERVICE, secrets: [], tokenRequest };
  }
  if (settings.client_secret) return secretAccess(SERVICE, applicationOf(settings, cloud, {}), settings.client_secret);
  if (nodeIdentity === 'never') throw credentialsRequired('client_secret');
  if (nodeIdentity !== 'anywhere' && !vaultUrl(settings).endsWith(`.${cloud.keyVaultDomain}`))
    throw badRequest(
      `key_vault_uri: the server's identity is only for https://NAME.${cloud.keyVaultDomain}; set client_secret`,
    );
  return nodeCredentials(settings, cloud, process.env);
}

function nodeCredentials(settings: AzureDestination, cloud: AzureCloud, env: Environment): CloudAccess {
  const isApplication = env.AZURE_CLIENT_SECRET || env.AZURE_FEDERATED_TOKEN_FILE;
  const access = isApplication ? environmentAccess(SERVICE, applicationOf(settings, cloud, env), env) : undefined;
  const clientId = settings.client_id ?? env.AZURE_CLIENT_ID;
  return access ?? machineAccess(SERVICE, `https://${cloud.keyVaultDomain}`, env, { clientId });
}

const applicationOf = (settings: AzureDestination, cloud: AzureCloud, env: Environment): AzureApplication => ({
  authority: endpointOverride('AZURE_AUTHORITY_HOST') ?? cloud.authority,
  tenantId: required('tenant_id', settings.tenant_id ?? env.AZURE_TENANT_ID, /^\w[\w.-]*$/, 'an ID or a domain name'),
  clientId: required('client_id', settings.client_id ?? env.AZURE_CLIENT_ID, /^\S+$/, 'an ID without spaces'),
  resource: `https://${cloud.keyVaultDomain}`,
});
