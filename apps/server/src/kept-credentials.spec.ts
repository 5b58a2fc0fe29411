/* Each engine and auth method that rotates its own credential keeps it in a restore, and sends it nowhere else. */
import assert from 'node:assert/strict';
import { ReadOnlyMountView, encodeJson } from '@coffer/core-records';
import { recordKindOf } from '@coffer/sdk';
import type { DifferingRecord, EngineType } from '@coffer/sdk';
import { PluginRegistry } from '@coffer/sdk-nest';
import { InmemBackend } from '@coffer/storage';
import { TestServer } from './access/test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

/** A view of plain objects, by key. */
function viewOf(records: Record<string, unknown>) {
  const get = (key: string) => (key in records ? encodeJson(records[key]) : undefined);
  const getParsed = (key: string, parse: (bytes: Uint8Array) => unknown) =>
    key in records ? parse(encodeJson(records[key])) : undefined;
  const put = (key: string, value: Uint8Array) => void (records[key] = JSON.parse(Buffer.from(value).toString()));
  const putJson = (key: string, value: unknown) => put(key, encodeJson(value));
  const view = new ReadOnlyMountView(Object.assign(new InmemBackend(), { get, getParsed }), '');
  return Object.assign(view, { put, putJson, delete: (key: string) => delete records[key] });
}

/** Returns the surviving records after the keeper of `key` has run. */
async function kept(plugin: string, key: string, replaced: object, surviving: Record<string, unknown>) {
  const [table, type = ''] = plugin.split('/') as ['auth' | 'secret', string];
  const engine = (await server.application.get(PluginRegistry).engine(table, type)) as EngineType;
  const { prefix, kind } = recordKindOf(engine.records ?? {}, key) ?? assert.fail(`${key} is not declared`);
  const views = { replaced: viewOf({ ...replaced }), surviving: viewOf(surviving), tasks: { at: () => undefined } };
  const record = { key, name: key.slice(prefix.length), nowMs: 5, isDescendant: true, ...views };
  await kind.keep?.(record as unknown as DifferingRecord, {});
  return surviving;
}

const aws = (secret: string, place: string) => ({
  accessKey: secret,
  secretKey: secret,
  iamEndpoint: place,
  stsEndpoint: '',
});
const azure = (secret: string, place: string) => ({ clientSecret: secret, clientId: place, environment: '' });
const google = (secret: string, place: string) => ({
  key: { private_key: secret, client_email: place },
  endpoints: {},
});
const ldap = (secret: string, place: string) => ({
  directory: { bindDn: `cn=${place}`, bindPassword: secret, url: 'ldaps://ldap.example.com', certificate: '' },
});
const database = (password: string, place: string) => ({
  pluginName: 'postgresql-database-plugin',
  details: { connection_url: `postgresql://{{username}}:{{password}}@${place}/db`, username: 'steward', password },
});

describe.each([
  ['secret/database', 'config/main', database],
  ['secret/ldap', 'config', ldap],
  ['secret/aws', 'config/root', aws],
  ['secret/azure', 'config', azure],
  ['secret/gcp', 'config', google],
  ['auth/ldap', 'config', ldap],
  ['auth/aws', 'config/client', aws],
  ['auth/azure', 'config', azure],
  ['auth/gcp', 'config', google],
])('%s', (plugin, key, configOf) => {
  it('keeps the rotated credential under the settings of the snapshot', async () => {
    const replaced = { [key]: { ...configOf('rotated', 'here'), setting: 'new' } };
    const surviving = await kept(plugin, key, replaced, { [key]: { ...configOf('first', 'here'), setting: 'old' } });
    expect(surviving).toEqual({ [key]: { ...configOf('rotated', 'here'), setting: 'old' } });
  });

  it('keeps that of another server or account only for its leases', async () => {
    const replaced = { [key]: configOf('rotated', 'there') };
    const { [key]: config, ...others } = await kept(plugin, key, replaced, { [key]: configOf('first', 'here') });
    expect(config).toEqual(configOf('first', 'here'));
    expect(Object.values(others)).toMatchObject(plugin.startsWith('auth/') ? [] : [[{ config: replaced[key] }]]);
  });
});

it('gives a deleted connection the password of its hidden copy', async () => {
  const replaced = { 'former-config/main': [{ config: database('rotated', 'here'), keptMs: 1 }] };
  const surviving = await kept('secret/database', 'config/main', replaced, {
    'config/main': database('first', 'here'),
  });
  expect(surviving).toEqual({ 'config/main': database('rotated', 'here') });
});

it("keeps the key of an AWS static role, and counts the snapshot's period from its rotation", async () => {
  const role = (key: string, periodSeconds: number, nextMs: number) => ({
    'static-role/app': { username: 'app', key, periodSeconds, nextMs },
  });
  const surviving = await kept('secret/aws', 'static-role/app', role('rotated', 9, 19_000), role('first', 5, 5000));
  expect(surviving).toEqual(role('rotated', 5, 15_000));
});

it('keeps the password of the user that a static role had before it got a second one', async () => {
  const role = { username: 'a', dn: '', password: 'first', rotation: { periodSeconds: 60 }, nextChangeMs: 1 };
  const alternation = { idle: { username: 'a', dn: '', password: 'rotated' }, servesAlternate: true };
  const replaced = { 'static-role/app': { ...role, username: 'b', password: 'other', alternation } };
  const surviving = await kept('secret/ldap', 'static-role/app', replaced, { 'static-role/app': role });
  expect(surviving).toEqual({ 'static-role/app': { ...role, password: 'rotated' } });
});

it.each([
  ['auth/passkey', 'user/ann', { handle: 'h' }, { passkeys: [{ id: 'new' }] }, { passkeys: [{ id: 'lost' }] }],
  ['auth/scep', 'role/app', { salt: 's' }, { digest: 'new' }, { digest: 'leaked' }],
  ['auth/cert', 'cert/app', { isAuthority: false }, { certificate: 'new', trusted: [2] }, { trusted: [1] }],
])("%s keeps a replaced login credential, but not another client's", async (plugin, key, same, present, former) => {
  const saved = { ...same, ...former, parameters: 'saved' };
  const replaced = { ...same, ...present, parameters: 'present' };
  const expected = { ...replaced, parameters: 'saved' };
  expect(await kept(plugin, key, { [key]: replaced }, { [key]: saved })).toEqual({ [key]: expected });
  const other = { ...replaced, handle: 'other', salt: 'other', isAuthority: true };
  expect(await kept(plugin, key, { [key]: other }, { [key]: saved })).toEqual({ [key]: saved });
});

it.each([
  ['auth/cert', 'crls/list'],
  ['auth/aws', 'roletag-denylist/tag'],
  ['auth/aws', 'identity-accesslist/instance'],
  ['auth/jwt', 'oidc-used/state'],
  ['auth/kerberos', 'proof/ticket'],
  ['auth/passkey', 'used/challenge'],
])('%s keeps %s, which rejects logins', async (plugin, key) => {
  expect(await kept(plugin, key, { [key]: 1 }, {})).toEqual({ [key]: 1 });
});

it('brings back no used invitation to register a passkey', async () => {
  expect(await kept('auth/passkey', 'enrolment/code', {}, { 'enrolment/code': 'handle' })).toEqual({});
});
