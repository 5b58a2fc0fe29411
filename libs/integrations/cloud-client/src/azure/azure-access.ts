import { badRequest, identityTokenOf } from '@coffer/sdk';
import type { IdentityTokenSettings, MountContext } from '@coffer/sdk';
import type { CloudAccess } from '../cloud-client.ts';
import { isPlainAddress } from '../plain-address.ts';
import {
  METADATA_HOST,
  assertionTokenRequest,
  federatedTokenRequest,
  machineTokenRequest,
  secretTokenRequest,
} from './azure-tokens.ts';
import type { AzureApplication } from './azure-tokens.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface AzureSettings extends Pick<AzureApplication, 'authority' | 'resource'> {
  /** Undefined, like the next, for that of the environment. */
  readonly tenantId?: string | undefined;
  readonly clientId?: string | undefined;
  /** Selects a managed identity in place of the client ID. */
  readonly objectId?: string | undefined;
  readonly clientSecret?: string | undefined;
  /** Signs a token for identity federation. */
  readonly assertion?: (() => Promise<string>) | undefined;
  /** Ignores the application that the environment names, including `AZURE_CLIENT_ID`. */
  readonly skipsApplication?: boolean;
  /** Ends the chain with `az login`. Servers and agents must not act as a person. */
  readonly allowsCliLogin?: boolean | undefined;
  /** Makes the error for an invalid setting. Default: RequestError `bad-request`. */
  readonly refuse?: (field: string, message: string) => Error;
}

const library = () => import('./library-token.ts');

export const metadataHost = (env: Environment): string =>
  (env.AZURE_POD_IDENTITY_AUTHORITY_HOST || METADATA_HOST).replace(/\/+$/, '');

/** The credential chain for Azure. The caller checks `nodeIdentity` if the settings have no secret or assertion. */
export function azureAccess(service: string, settings: AzureSettings, env: Environment): CloudAccess {
  const { clientSecret, assertion, resource, objectId } = settings;
  const variables = settings.skipsApplication ? {} : env;
  const secret = clientSecret || (assertion ? undefined : variables.AZURE_CLIENT_SECRET);
  if (secret) {
    const application = applicationOf(settings, clientSecret ? {} : env);
    const source = clientSecret ? 'client secret' : 'AZURE_CLIENT_SECRET';
    return { service, source, secrets: [secret], tokenRequest: () => secretTokenRequest(application, secret) };
  }
  if (assertion) {
    const application = applicationOf(settings, {});
    const tokenRequest = async () => assertionTokenRequest(application, await assertion());
    return { service, source: 'identity token', secrets: [], tokenRequest };
  }
  const tokenFile = variables.AZURE_FEDERATED_TOKEN_FILE;
  if (tokenFile) {
    const application = applicationOf(settings, env);
    const tokenRequest = () => federatedTokenRequest(application, tokenFile);
    return { service, source: 'AZURE_FEDERATED_TOKEN_FILE', secrets: [], tokenRequest };
  }
  const clientId = objectId ? undefined : (settings.clientId ?? variables.AZURE_CLIENT_ID);
  const request = machineTokenRequest(metadataHost(env), resource, clientId, objectId);
  const access = fallbackOf(service, settings, clientId, env);
  const unset = settings.skipsApplication ? '' : 'AZURE_CLIENT_SECRET and AZURE_FEDERATED_TOKEN_FILE [not set], ';
  return {
    service,
    source: `${unset}the machine's managed identity`,
    secrets: [],
    isOfMachine: true,
    updatingStatuses: [404, 410],
    tokenRequest: () => request,
    fallback: access && { probeUrl: request.url, access: () => access },
  };
}

/** These rank below the machine's identity, unlike in Microsoft's chain, so that a stray variable cannot replace it. */
function fallbackOf(
  service: string,
  settings: AzureSettings,
  clientId: string | undefined,
  env: Environment,
): CloudAccess | undefined {
  const { resource, objectId } = settings;
  if (env.AZURE_CLIENT_CERTIFICATE_PATH && !settings.skipsApplication && !objectId)
    return {
      service,
      source: 'AZURE_CLIENT_CERTIFICATE_PATH',
      secrets: [],
      fetchToken: async (send) => (await library()).certificateToken(applicationOf(settings, env), env, send),
    };
  const hasEndpoint = env.IDENTITY_ENDPOINT && (env.IDENTITY_HEADER || env.IMDS_ENDPOINT);
  // With a token file, the library would log in as that application instead, and bypass our HTTP client.
  if ((hasEndpoint || env.MSI_ENDPOINT) && !env.AZURE_FEDERATED_TOKEN_FILE)
    return {
      service,
      source: hasEndpoint ? 'IDENTITY_ENDPOINT' : 'MSI_ENDPOINT',
      secrets: [env.IDENTITY_HEADER ?? '', env.MSI_SECRET ?? ''],
      isOfMachine: true,
      fetchToken: async (send) => (await library()).endpointToken(resource, clientId, objectId, send),
    };
  // Settings that name an identity do not mean the user.
  if (!settings.allowsCliLogin || settings.clientId || objectId) return undefined;
  const fetchToken = async () => (await library()).cliToken(resource, settings.tenantId ?? env.AZURE_TENANT_ID);
  return { service, source: 'az login', secrets: [], fetchToken };
}

function applicationOf(settings: AzureSettings, env: Environment): AzureApplication {
  const { tenantId = env.AZURE_TENANT_ID, clientId = env.AZURE_CLIENT_ID, authority, resource } = settings;
  const { refuse = (_field, message) => badRequest(message) } = settings;
  if (!tenantId) throw refuse('tenant_id', 'tenant_id is required, or AZURE_TENANT_ID with credentials in variables');
  if (!/^\w[\w.-]*$/.test(tenantId)) throw refuse('tenant_id', 'tenant_id: expected an ID or a domain name');
  if (!clientId) throw refuse('client_id', 'client_id is required, or AZURE_CLIENT_ID with credentials in variables');
  if (/\s/.test(clientId.trim())) throw refuse('client_id', 'client_id: expected an ID without spaces');
  if (!/^https?:/i.test(authority) || isPlainAddress(authority.toLowerCase()))
    throw refuse('environment', 'AZURE_AUTHORITY_HOST: expected an address that begins with "https://"');
  return { authority: authority.replace(/\/+$/, ''), tenantId, clientId, resource };
}

export interface AzureMountSettings extends AzureApplication {
  readonly clientSecret: string;
  readonly identityToken: IdentityTokenSettings;
}

/**
 * A mount's access: by its secret, by identity federation, or else as the server.
 *
 * @throws RequestError if the mount has no credentials and may not use the server's
 */
export function azureMountAccess(
  service: string,
  { identityToken, ...settings }: AzureMountSettings,
  system: MountContext['system'],
  env: Environment,
): CloudAccess {
  const assertion = identityToken.audience === '' ? undefined : () => identityTokenOf(system, identityToken);
  if (settings.clientSecret === '' && !assertion && system.nodeIdentity() === 'never')
    throw badRequest(
      "client_secret or identity_token_audience is required: a mount in a namespace cannot use the server's identity",
    );
  return azureAccess(service, { ...settings, assertion }, env);
}
