import { readFile } from 'node:fs/promises';
import type { HttpRequest } from '@coffer/http-client';
import { decodeText } from '@coffer/kernel';

/** The instance metadata service. `AZURE_POD_IDENTITY_AUTHORITY_HOST` overrides it. */
export const METADATA_HOST = 'http://169.254.169.254';

const ASSERTION_TYPE = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';

/** An application of Microsoft Entra ID, as which a token is asked for. */
export interface AzureApplication {
  /** `https://login.microsoftonline.com` */
  readonly authority: string;
  readonly tenantId: string;
  readonly clientId: string;
  /** `https://vault.azure.net` */
  readonly resource: string;
}

/** By a secret of the application (RFC 6749, section 4.4). */
export const secretTokenRequest = (application: AzureApplication, clientSecret: string): HttpRequest =>
  applicationRequest(application, { client_secret: clientSecret });

/** By a token of a service account of Kubernetes, which is renewed in its file ("workload identity"). */
export const federatedTokenRequest = async (application: AzureApplication, tokenFile: string): Promise<HttpRequest> =>
  assertionTokenRequest(application, decodeText(await readFile(tokenFile), tokenFile).trim());

/** By a JWT that a federated credential of the application trusts (RFC 7523, section 2.2). */
export const assertionTokenRequest = (application: AzureApplication, assertion: string): HttpRequest =>
  applicationRequest(application, { client_assertion_type: ASSERTION_TYPE, client_assertion: assertion });

function applicationRequest(
  { authority, tenantId, clientId, resource }: AzureApplication,
  proof: Readonly<Record<string, string>>,
): HttpRequest {
  const scope = `${resource}/.default`;
  const form = { grant_type: 'client_credentials', client_id: clientId, scope, ...proof };
  return {
    url: `${authority}/${tenantId}/oauth2/v2.0/token`,
    method: 'POST',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: new URLSearchParams(form).toString(),
  };
}

/**
 * As the managed identity of this machine.
 *
 * @param host `http://169.254.169.254`
 * @param clientId of one that was assigned to it; undefined for the only one
 * @param objectId selects one in the same way
 */
export function machineTokenRequest(
  host: string,
  resource: string,
  clientId: string | undefined,
  objectId?: string,
): HttpRequest {
  const identity = { ...(clientId && { client_id: clientId }), ...(objectId && { object_id: objectId }) };
  const query = new URLSearchParams({ 'api-version': '2018-02-01', resource, ...identity });
  return { url: `${host}/metadata/identity/oauth2/token?${query.toString()}`, headers: { metadata: 'true' } };
}
