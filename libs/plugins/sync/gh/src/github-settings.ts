import { createPrivateKey } from 'node:crypto';
import { SignJWT } from 'jose';
import { textOf } from '@coffer/cloud-client';
import type { CloudAccess } from '@coffer/cloud-client';
import { readJson } from '@coffer/http-client';
import { badRequest } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';
import type { GithubDestination } from '@coffer/secret-store';
import { baseUrl, rejectFields, required } from '@coffer/secret-store/client';

export const SERVICE = 'GitHub';

const segment = (field: string, value: string | undefined): string =>
  required(field, value, /^(?!\.\.?$)[\w.-]+$/, 'a name of letters, digits, ".", "_" and "-"');

export function apiUrl({ enterprise_url: given }: GithubDestination): string {
  const url = given ? baseUrl('enterprise_url', given) : 'https://api.github.com';
  return /\/api\/v3$|^https:\/\/api\.(github|[\w-]+\.ghe)\.com$/.test(url) ? url : `${url}/api/v3`;
}

/** The path of the collection of secrets. */
export function secretsPath(settings: GithubDestination): string {
  const { secrets_location: location = 'repository', organization_visibility: visibility } = settings;
  required('secrets_location', location, /^(repository|organization)$/, '"repository" or "organization"');
  const condition = `if secrets_location is "${location}"`;
  if (location === 'repository') {
    rejectFields(settings, ['organization_name', 'organization_visibility', 'selected_repository_names'], condition);
    const { repository_owner: owner, repository_name: name, environment_name: environment } = settings;
    const repository = `repos/${segment('repository_owner', owner)}/${segment('repository_name', name)}`;
    if (!environment) return `${repository}/actions/secrets`;
    required('environment_name', environment, /^(?!\.\.?$)\P{Cs}{1,255}$/u, 'a name of up to 255 characters');
    return `${repository}/environments/${encodeURIComponent(environment)}/secrets`;
  }
  rejectFields(settings, ['repository_owner', 'repository_name', 'environment_name'], condition);
  required('organization_visibility', visibility, /^(all|private|selected)$/, '"all", "private" or "selected"');
  if (visibility === 'selected')
    for (const name of settings.selected_repository_names ?? ['']) segment('selected_repository_names', name);
  else rejectFields(settings, ['selected_repository_names'], 'unless organization_visibility is "selected"');
  return `orgs/${segment('organization_name', settings.organization_name)}/actions/secrets`;
}

export function credentialsOf(settings: GithubDestination, { app }: StoreAccess): CloudAccess {
  if (!app) {
    rejectFields(settings, ['installation_id'], 'without app_name');
    if (!settings.access_token) throw badRequest('access_token or app_name is required');
    const token = required('access_token', settings.access_token.trim(), /^[!-~]+$/, 'a token without spaces');
    return { service: SERVICE, secrets: [], fixedToken: token };
  }
  rejectFields(settings, ['access_token'], 'with app_name');
  const id = required('installation_id', settings.installation_id?.toString(), /^[1-9]\d*$/, 'a positive number');
  const url = `${apiUrl(settings)}/app/installations/${id}/access_tokens`;
  return {
    service: SERVICE,
    secrets: [],
    async fetchToken(send) {
      // GitHub accepts up to 10 minutes, and its clock may differ.
      const jwt = await new SignJWT({ iss: String(app.id) })
        .setProtectedHeader({ alg: 'RS256', typ: 'JWT' })
        .setIssuedAt('1 minute ago')
        .setExpirationTime('5 minutes')
        .sign(createPrivateKey(app.privateKey));
      const response = readJson(await send({ url, method: 'POST', headers: { authorization: `Bearer ${jwt}` } }), url);
      return { text: textOf(response.token), endMs: Date.parse(textOf(response.expires_at)) };
    },
  };
}
