import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { httpClient } from '@coffer/http-client';
import { messageOf } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { CloudAccess, Connect } from '../cloud-client.ts';
import { textOf } from '../json-members.ts';
import type { CredentialsFile } from './credentials-file.ts';
import { CLOUD_PLATFORM, fileAccess, metadataUrl, readCredentials } from './google-access.ts';
import type { GoogleService } from './google-access.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export interface GoogleSettings {
  readonly credentials?: CredentialsFile | undefined;
  /** The rank of gcloud's login. A server sets none: it must not act as a person. */
  readonly gcloud?: 'before-machine' | 'after-machine' | undefined;
  /** Makes the error; it is given nothing secret. */
  readonly refuse: (reason: string) => Error;
}

/** `file` is missing for the machine's service account. */
export type GoogleAccess = CloudAccess & { readonly file?: CredentialsFile };

const GCLOUD = 'gcloud auth application-default login';
const HEADERS = { 'metadata-flavor': 'Google' };

/** The credential chain for Google Cloud. The caller checks `nodeIdentity` if the settings have no credentials. */
export function googleAccess(target: GoogleService, settings: GoogleSettings, env: Environment): GoogleAccess {
  const { credentials, gcloud } = settings;
  if (credentials)
    return { ...fileAccess(target, credentials, settings.refuse), source: 'credentials file', file: credentials };
  const read = (source: string, pathOrText: string): GoogleAccess => {
    const refuse = (reason: string): Error => settings.refuse(`${reason} (from ${source})`);
    const file = readCredentials(pathOrText, refuse);
    return { ...fileAccess(target, file, refuse), source, file };
  };
  for (const variable of ['GOOGLE_CREDENTIALS', 'GOOGLE_APPLICATION_CREDENTIALS'])
    if (env[variable]) return read(variable, env[variable]);
  const login = gcloud && gcloudFile(env);
  if (login && gcloud === 'before-machine') return read(GCLOUD, login);
  const url = `${metadataUrl(env.GCE_METADATA_HOST)}/token`;
  const noLogin = gcloud && !login ? `${GCLOUD} [not found], ` : '';
  return {
    service: target.service,
    source: `GOOGLE_APPLICATION_CREDENTIALS [not set], ${noLogin}the machine's service account`,
    secrets: [],
    isOfMachine: true,
    tokenRequest: () => ({ url, headers: HEADERS }),
    fallback: login ? { probeUrl: url, access: () => read(GCLOUD, login) } : undefined,
  };
}

function gcloudFile(env: Environment): string | undefined {
  const settings = process.platform === 'win32' ? env.APPDATA : env.HOME && join(env.HOME, '.config');
  const directory = env.CLOUDSDK_CONFIG || (settings && join(settings, 'gcloud'));
  const path = directory && join(directory, 'application_default_credentials.json');
  return path && existsSync(path) ? path : undefined;
}

/** @param field the setting that would make the request unnecessary @returns undefined for 404 @throws RequestError */
async function readMetadata(
  url: string,
  field: string,
  signal: AbortSignal,
  connect: Connect,
): Promise<string | undefined> {
  const client = connect({ direct: true });
  const request = client.send({ url, headers: HEADERS, signal }).finally(() => client.close());
  const { status, body } = await request.catch((error: unknown) => {
    throw new RequestError('outside-failed', `${field} is required outside Google Cloud: ${messageOf(error)}`);
  });
  if (status === 404) return undefined;
  if (status !== 200) throw badRequest(`${field} is required`);
  return Buffer.from(body).toString();
}

/** The ID of this machine's project. @param field the setting that would name one @throws RequestError */
export async function machineProject(field: string, env: Environment, signal: AbortSignal): Promise<string> {
  const url = new URL('/computeMetadata/v1/project/project-id', metadataUrl(env.GCE_METADATA_HOST)).href;
  const project = await readMetadata(url, field, signal, httpClient);
  if (project === undefined) throw badRequest(`${field} is required`);
  return project;
}

/**
 * The address of the service account that the server acts as.
 *
 * @returns '' if it acts as none, as with a person's credentials
 * @throws RequestError
 */
export async function serverAccount(env: Environment, signal: AbortSignal, connect: Connect): Promise<string> {
  const refuse = (reason: string): Error => new RequestError('outside-failed', `credentials: ${reason}`);
  const { file } = googleAccess({ service: 'Google Cloud', scope: CLOUD_PLATFORM }, { refuse }, env);
  if (!file)
    return (await readMetadata(`${metadataUrl(env.GCE_METADATA_HOST)}/email`, 'credentials', signal, connect)) ?? '';
  const impersonated = /\/serviceAccounts\/([^/:]+):/.exec(textOf(file['service_account_impersonation_url']))?.[1];
  return impersonated?.replace('%40', '@') ?? textOf(file['client_email']);
}
