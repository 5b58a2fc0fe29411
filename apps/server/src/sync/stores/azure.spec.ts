import { AzureSync } from '@coffer/sync-azure-kv';
import { HISTORY, WRITE, cloud, signal } from './scripted-store.fixture.ts';

process.env.AZURE_AUTHORITY_HOST = process.env.AZURE_POD_IDENTITY_AUTHORITY_HOST = cloud.url;
const SETTINGS = { key_vault_uri: cloud.url, tenant_id: 't', client_id: 'c', client_secret: 's' };
const store = cloud.connect(new AzureSync(), SETTINGS);
const failure = (status: number, code: string, message = '') => [status, { error: { code, message } }] as const;
const version = (id: string, owner?: string, more = {}) => ({
  id: `${cloud.url}/secrets/a/${id}`,
  tags: owner === undefined ? {} : { 'coffer-sync': owner },
  attributes: { created: 10, ...more },
});

it.each([
  ['never', "cannot use the server's identity"],
  ['own-places', "the server's identity is only for https://NAME.vault.azure.net"],
])("does not send the server's token to any address if its use is %s", (nodeIdentity, message) => {
  expect(() => cloud.connect(new AzureSync(), { key_vault_uri: cloud.url }, { nodeIdentity })).toThrow(message);
});

it('gives one name to those that the store treats as one', () => {
  expect(new AzureSync().normalizeName('App/DB_url')).toBe('app-db-url');
});

it('describes a deleted secret as deleted, and a denied one not as missing', async () => {
  cloud.routes = { 'GET secrets/a': failure(404, 'SecretNotFound'), 'GET deletedsecrets/a': version('v1', 'd-2') };
  expect(await store.describe('a', signal)).toEqual({ version: 'v1', owner: 'd-2', isDeleted: true });
  cloud.routes['GET secrets/a'] = failure(403, 'Forbidden');
  await expect(store.describe('a', signal)).rejects.toThrow('check the permissions');
});

it.each([
  [undefined, { versions: ['v1', 'v2'] }, false],
  [undefined, {}, true],
  ['d-1', {}, false],
  ['d-0', {}, false],
  ['e-1', {}, true],
  ['d-1', { wasEdited: true }, true],
  ['d-1', { writeCount: 1 }, true],
  ['d-1', { isAdopted: true }, true],
  ['d-1', { wasEdited: true, uncertainWrites: [{ id: '', fromMs: 10_500, toMs: 11_000 }] }, false],
  ['d-1', { wasEdited: true, uncertainWrites: [{ id: '', fromMs: 11_000, toMs: 12_000 }] }, true],
  [undefined, { uncertainWrites: [{ id: '', fromMs: 10_500, toMs: 11_000 }] }, true],
])("a version with the owner %s and the history %j is somebody else's: %s", async (owner, history, expected) => {
  cloud.routes['GET secrets/a/versions'] = { value: [version('v1', owner), version('v2', 'd-1')] };
  expect(await store.isShared('a', 'v2', { ...HISTORY, versions: ['v2'], ...history }, signal)).toBe(expected);
});

it('disables only its own versions, the current one last, and none by a stale list', async () => {
  cloud.routes['GET secrets/a/versions'] = {
    value: [version('v3', 'd-1'), version('v2', 'd-1'), version('v1', 'd-0')],
  };
  const history = { ...HISTORY, isAdopted: true, writeCount: undefined };
  await expect(store.disable('a', 'v4', history, signal)).rejects.toThrow('does not show the last write');
  await store.disable('a', 'v3', history, signal);
  expect(cloud.writes).toEqual(['v2', 'v3'].map((id) => [`PATCH secrets/a/${id}`, { attributes: { enabled: false } }]));
});

it("keeps others' tags on a new version, and quotes no value in an error", async () => {
  cloud.routes['GET secrets/a'] = { ...version('v1'), tags: { kept: 'a', removed: 'b' } };
  cloud.routes['PUT secrets/a'] = failure(400, 'BadParameter', 'bad: hunter2');
  const written = store.put('a', { ...WRITE, removedTags: ['removed'] }, { version: 'v1' }, signal);
  await expect(written).rejects.toThrow(/^Azure Key Vault returned status 400$/);
  const tags = { kept: 'a', 'hashicorp:vault': '', 'coffer-sync': 'd-1' };
  expect(cloud.writes).toEqual([['PUT secrets/a', { value: 'hunter2', tags }]]);
});

it.each([
  [failure(404, 'SecretNotFound'), undefined],
  [failure(403, 'Forbidden'), 'bad-request'],
  [failure(409, 'Conflict'), 'quota-exceeded'],
])('a deletion with the response %j fails with %s', async (response, code) => {
  cloud.routes['DELETE secrets/a'] = response;
  expect(await store.remove('a', signal).catch((error: { code: string }) => error.code)).toBe(code);
});
