import { GithubSync } from '@coffer/sync-gh';
import { WRITE, cloud, signal } from './scripted-store.fixture.ts';

const BASE = { enterprise_url: cloud.url, access_token: 'ghp_token' };
const REPOSITORY = { ...BASE, repository_owner: 'o', repository_name: 'r' };
const ORGANIZATION = { ...BASE, secrets_location: 'organization', organization_name: 'o' };
const SECRETS = 'repos/o/r/actions/secrets';
const KEY = { key_id: 'k', key: Buffer.alloc(32, 9).toString('base64') };
const connect = (settings: object, access = {}) => cloud.connect(new GithubSync(), settings, access);
const store = connect(REPOSITORY);

it.each([
  [{ ...REPOSITORY, repository_name: '..' }, 'repository_name: expected'],
  [{ ...REPOSITORY, environment_name: '..' }, 'environment_name: expected'],
  [{ ...REPOSITORY, organization_visibility: 'private' }, 'organization_visibility cannot be set'],
  [ORGANIZATION, 'organization_visibility is required'],
  [{ ...ORGANIZATION, organization_visibility: 'selected' }, 'selected_repository_names is required'],
  [{ ...ORGANIZATION, organization_visibility: 'all', selected_repository_names: ['r'] }, 'cannot be set'],
  [{ ...ORGANIZATION, organization_visibility: 'all', environment_name: 'prod' }, 'environment_name cannot be set'],
])('rejects the settings %j', (settings, message) => {
  expect(() => connect(settings)).toThrow(message);
});

it.each([
  [{ allowedAddresses: [] }, 'allowed_ipv4_addresses'],
  [{ allowedPorts: [443] }, 'allowed_ports'],
])('sends nothing against the network rules %j', async (access, message) => {
  await expect(connect(REPOSITORY, access).remove('A', signal)).rejects.toThrow(message);
  expect(cloud.writes).toEqual([]);
});

it.each([
  [{ ...REPOSITORY, environment_name: 'a/b' }, 'repos/o/r/environments/a%2Fb/secrets', {}],
  [
    { ...ORGANIZATION, organization_visibility: 'selected', selected_repository_names: ['r'] },
    'orgs/o/actions/secrets',
    { visibility: 'selected', selected_repository_ids: [7] },
  ],
])('with %j sends an encrypted value to %s', async (settings, path, scope) => {
  cloud.routes = { [`GET ${path}/public-key`]: KEY, 'GET repos/o/r': { id: 7 }, [`GET ${path}/A`]: [404] };
  await connect(settings).put('A', WRITE, undefined, signal);
  // A sealed box adds 48 bytes to the 7 of the value.
  const encrypted = expect.stringMatching(/^[\w+/]{74}==$/);
  expect(cloud.writes).toEqual([[`PUT ${path}/A`, { encrypted_value: encrypted, key_id: 'k', ...scope }]]);
});

it.each(['describe', 'remove'] as const)('%s takes a 404 for absence only if it has access', async (method) => {
  cloud.routes = { [`GET ${SECRETS}/A`]: [404], [`DELETE ${SECRETS}/A`]: [404] };
  expect(await store[method]('A', signal)).toBeUndefined();
  cloud.routes[`GET ${SECRETS}/public-key`] = [404];
  await expect(store[method]('A', signal)).rejects.toThrow('permissions of the credentials');
});

it('does not report a written value as rejected if the read after it fails', async () => {
  cloud.routes = { [`GET ${SECRETS}/public-key`]: KEY, [`GET ${SECRETS}/A`]: [403] };
  await expect(store.put('A', WRITE, undefined, signal)).rejects.toMatchObject({ code: 'outside-failed' });
});

it.each([
  [403, 'API rate limit exceeded', { 'retry-after': '30' }, { code: 'quota-exceeded', retryAfterSeconds: 30 }],
  [403, 'Too many login attempts', {}, { message: expect.stringContaining('invalid or expired') }],
  [401, 'Bad token ghp_token', {}, { message: expect.not.stringContaining('ghp_token') }],
  [502, '', {}, { code: 'outside-failed' }],
])('tries a request once that gets %d %s', async (status, message, headers, error) => {
  cloud.routes[`DELETE ${SECRETS}/A`] = [status, { message }, headers];
  await expect(store.remove('A', signal)).rejects.toMatchObject(error);
  expect(cloud.writes).toHaveLength(1);
});

it('gives one name to those that the store treats as one, and rejects reserved ones', () => {
  expect(new GithubSync().normalizeName('app/db-url')).toBe('APP_DB_URL');
  expect(() => new GithubSync().normalizeName('github/token')).toThrow('GITHUB_');
});
