import { textOf } from '@coffer/cloud-client';
import type { CloudAccess } from '@coffer/cloud-client';
import {
  CLOUD_PLATFORM,
  federatedAccess,
  fileAccess,
  machineAccess,
  metadataUrl,
  parseCredentials,
  readCredentials,
} from '@coffer/cloud-client/google';
import type { CredentialsFile } from '@coffer/cloud-client/google';
import { httpClient } from '@coffer/http-client';
import { badRequest } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';
import type { GoogleDestination } from '@coffer/secret-store';
import { credentialsRequired, endpointOverride, rejectFields, required } from '@coffer/secret-store/client';
import type { TagRules } from '@coffer/secret-store/client';

export const SERVICE = 'Google Secret Manager';

export const TAGS: TagRules = {
  vaultTag: 'hashicorp-vault',
  countMax: 64,
  key: /^[\p{Ll}\p{Lo}][\p{Ll}\p{Lo}\p{N}_-]{0,62}$/u,
  value: /^[\p{Ll}\p{Lo}\p{N}_-]{0,63}$/u,
  expected: 'up to 63 lower-case letters, digits, "_" and "-" in the key and the value, and a letter first in the key',
};

export interface Account {
  readonly credentials: CloudAccess;
  /** Undefined: that of this machine. */
  readonly project: string | undefined;
}

const invalid = (reason: string): Error => badRequest(`credentials: ${reason}`);
const checkedProject = (id: string | undefined): string =>
  required('project_id', id, /^[a-z\d][a-z\d.:-]*$/, 'the ID or number of a project');

export const endpointOf = (api: string): string =>
  endpointOverride(`CLOUDSDK_API_ENDPOINT_OVERRIDES_${api.toUpperCase()}`) ?? `https://${api}.googleapis.com`;

export function accountOf(settings: GoogleDestination, { identityToken, nodeIdentity }: StoreAccess): Account {
  if (identityToken) return federatedAccount(settings, identityToken);
  rejectFields(settings, ['service_account_email'], 'without identity_token_audience');
  if (settings.credentials) {
    const file = parseCredentials(settings.credentials, invalid);
    // Other types can name files, programs and metadata services of this machine.
    if (file.type !== 'service_account' && nodeIdentity !== 'anywhere') throw invalid('expected a service account key');
    return fileAccount(file, settings.project_id);
  }
  if (nodeIdentity === 'never') throw credentialsRequired('credentials');
  const { env } = process;
  const project = settings.project_id || env.GOOGLE_CLOUD_PROJECT;
  const path = env.GOOGLE_CREDENTIALS || env.GOOGLE_APPLICATION_CREDENTIALS;
  if (path) return fileAccount(readCredentials(path, invalid), project);
  const credentials = machineAccess(SERVICE, env.GCE_METADATA_HOST);
  return { credentials, project: project ? checkedProject(project) : undefined };
}

const fileAccount = (file: CredentialsFile, project: string | undefined): Account => ({
  credentials: fileAccess({ service: SERVICE, scope: CLOUD_PLATFORM }, file, invalid),
  project: checkedProject(project || textOf(file.project_id)),
});

function federatedAccount(settings: GoogleDestination, subjectToken: () => Promise<string>): Account {
  rejectFields(settings, ['credentials'], 'with identity_token_audience');
  const email = required('service_account_email', settings.service_account_email, /^[\w.-]+@[\w.-]+$/, 'an address');
  const federation = { audience: settings.identity_token_audience ?? '', serviceAccountEmail: email, subjectToken };
  const endpoints = { stsUrl: endpointOf('sts'), iamUrl: endpointOf('iamcredentials') };
  return {
    credentials: federatedAccess(SERVICE, { ...federation, ...endpoints }),
    project: checkedProject(settings.project_id ?? /@([\w-]+)\.iam\.gserviceaccount\.com$/.exec(email)?.[1]),
  };
}

export async function machineProject(signal: AbortSignal): Promise<string> {
  const url = new URL('/computeMetadata/v1/project/project-id', metadataUrl(process.env.GCE_METADATA_HOST)).href;
  const client = httpClient({ direct: true });
  const request = client.send({ url, headers: { 'metadata-flavor': 'Google' }, signal });
  const { status, body } = await request.finally(() => client.close());
  return checkedProject(status === 200 ? Buffer.from(body).toString() : undefined);
}
