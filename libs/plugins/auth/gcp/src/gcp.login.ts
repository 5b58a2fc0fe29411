import { CloudClient, textOf } from '@coffer/cloud-client';
import { CLOUD_PLATFORM, googleAccess, metadataUrl, readCredentials } from '@coffer/cloud-client/google';
import type { CredentialsFile, GoogleAccess } from '@coffer/cloud-client/google';
import { httpClient } from '@coffer/http-client';
import { decodeUtf8Lossy, parseDurationSeconds, systemClock } from '@coffer/kernel';
import { LoginError } from '@coffer/login-method';
import type { LoginMethod, LoginSession } from '@coffer/login-method';
import { RequestError } from '@coffer/sdk';

const SERVICE = { service: 'Google Cloud', scope: CLOUD_PLATFORM };

const unusable = (reason: string): Error => new LoginError(`credentials: ${reason}`);

export const gcpLogin: LoginMethod = {
  defaultPath: 'gcp',
  help: `Usage: {program} login -method=gcp [CONFIG K=V...]

  The Google Cloud auth method allows service accounts and Compute Engine
  instances to authenticate with a JWT. Credentials come from the command
  line, GOOGLE_APPLICATION_CREDENTIALS, gcloud's application default
  credentials, or the metadata server, in this order:

      $ {program} login -method=gcp role=my-role

Configuration:

  credentials=<string>
      Contents or path of a Google credentials file.

  jwt=<string>
      JWT to log in with, instead of requesting one.

  jwt_exp=<duration>
      With type=iam: lifetime of the JWT. A number counts minutes
      (default: 15).

  mount=<string>
      Path of the auth method. Overrides -path.

  role=<string>
      Name of the role. Required.

  service_account=<string>
      Service account to log in as (default: that of the credentials). With
      type=iam, the credentials need iam.serviceAccounts.signJwt on it.

  type=<string>
      "iam" has IAM sign a JWT; "gce" uses the identity token of this instance
      (default: "iam" with a credentials file or service_account, else "gce").`,
  async login(session) {
    const { path, config, send } = session;
    const mount = textOf(config.mount).replace(/^\/+|\/+$/g, '') || path;
    const role = textOf(config.role);
    if (role === '') throw new LoginError('role is required');
    const jwt = textOf(config.jwt).trim() || (await jwtFor(session, `http://vault/${role}`));
    return send({ method: 'PUT', path: `auth/${mount}/login`, body: { role, jwt } });
  },
};

async function jwtFor(session: LoginSession, audience: string): Promise<string> {
  const { type: wanted, service_account: account } = session.config;
  const access = wanted === 'gce' ? undefined : accessOf(session);
  const type = wanted ?? (access?.file || account ? 'iam' : 'gce');
  if (type !== 'iam' && type !== 'gce') throw new LoginError('type: expected "iam" or "gce"');
  try {
    if (access && type === 'iam') return await signedJwt(session, access, audience);
    return await readMetadata(session, `identity?${new URLSearchParams({ audience, format: 'full' }).toString()}`);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const tried = access?.source && type === 'gce' ? ` (credentials tried: ${access.source})` : '';
    throw new LoginError(`failed to get a JWT from Google Cloud: ${error.message}${tried}`, { cause: error });
  }
}

function accessOf({ config, env }: LoginSession): GoogleAccess {
  const given = textOf(config.credentials);
  const credentials = given ? readCredentials(given, unusable) : undefined;
  return googleAccess(SERVICE, { credentials, gcloud: 'before-machine', refuse: unusable }, env);
}

async function readMetadata({ config, env, signal }: LoginSession, path: string): Promise<string> {
  const url = `${metadataUrl(env.GCE_METADATA_HOST, textOf(config.service_account) || undefined)}/${path}`;
  const client = httpClient({ direct: true });
  try {
    const { status, body } = await client.send({ url, headers: { 'metadata-flavor': 'Google' }, signal });
    if (status !== 200) throw new LoginError(`the metadata server returned status ${String(status)} for ${url}`);
    return decodeUtf8Lossy(body).trim();
  } finally {
    client.close();
  }
}

async function signedJwt(session: LoginSession, access: GoogleAccess, aud: string): Promise<string> {
  const { config, signal } = session;
  const { file } = access;
  const exp = Math.floor(systemClock.nowMs() / 1000) + lifetimeSeconds(textOf(config.jwt_exp) || '15');
  const sub = textOf(config.service_account) || (file ? accountOf(file) : await readMetadata(session, 'email'));
  const client = new CloudClient(access);
  try {
    const url = `https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/${encodeURIComponent(sub)}:signJwt`;
    const signed = await client.call({ url, body: { payload: JSON.stringify({ aud, sub, exp }) }, signal });
    if (!signed) throw new LoginError(`service account "${sub}" was not found`);
    return textOf(signed.signedJwt);
  } finally {
    client.close();
  }
}

function accountOf(file: CredentialsFile): string {
  const impersonated = /([^/]+):generateAccessToken$/.exec(textOf(file.service_account_impersonation_url))?.[1];
  const account = textOf(file.client_email) || impersonated;
  if (!account) throw new LoginError('service_account is required: the credentials belong to no service account');
  return account;
}

function lifetimeSeconds(text: string): number {
  const seconds = parseDurationSeconds(/^\d+$/.test(text) ? `${text}m` : text);
  if (!seconds || seconds < 0) throw new LoginError('jwt_exp: expected minutes, or a duration such as "10m"');
  return seconds;
}
