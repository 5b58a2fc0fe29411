/** Requests that Vault and Coffer must respond to alike. Each function sends them, and returns what it saw. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { call } from '../harness/call.mjs';
import { sha256Of } from './programs.mjs';

/** These differ between any two servers. */
const VARYING = new Set('accessor client_token creation_time entity_id id lease_id reload_id token uuid'.split(' '));

/** Sends requests, and notes the responses without what varies. */
export class Transcript {
  seen = [];

  constructor(server, directory) {
    this.server = server;
    this.directory = directory;
  }

  /** Not noted. */
  send(method, path, body, options) {
    return call(this.server.url, method, path, { token: this.server.token, body, ...options });
  }

  /** @param {{pick?: (response) => unknown}} options `pick` chooses what is compared beside the status */
  async note(method, path, body, { pick = (response) => response.body, ...options } = {}) {
    const response = await this.send(method, path, body, options);
    const text = JSON.stringify(pick(response) ?? null, (name, value) =>
      name === 'request_id' ? undefined : VARYING.has(name) && value ? '…' : value,
    );
    this.seen.push({ request: `${method} ${path}`, status: response.status, body: JSON.parse(text) });
    return response.body;
  }

  /** For errors in the server's own words. */
  status(method, path, body, options) {
    return this.note(method, path, body, { ...options, pick: () => undefined });
  }

  register(type, name, command, more) {
    const sha256 = sha256Of(this.directory, command);
    return this.note('POST', `sys/plugins/catalog/${type}/${name}`, { command, sha256, ...more });
  }

  async tokenWith(policy) {
    await this.send('PUT', 'sys/policies/acl/limited', { policy });
    return (await this.send('POST', 'auth/token/create', { policies: ['limited'] })).body.auth.client_token;
  }
}

const conversation = (run) => async (server, directory) => {
  const transcript = new Transcript(server, directory);
  await run(transcript);
  return transcript.seen;
};

const requests = conversation(async (t) => {
  await t.register('secret', 'things', 'secrets', { env: ['COLOR=blue'] });
  const config = { max_lease_ttl: '2h', passthrough_request_headers: ['x-test'], allowed_response_headers: ['X-Test'] };
  await t.note('POST', 'sys/mounts/things', { type: 'things', options: { size: 'large' }, config });
  await t.note('GET', 'sys/mounts/things', undefined, { pick: ({ body }) => body.data });
  await t.note('GET', 'things/about');
  for (const name of ['a', 'a', 'ab', 'dir/b']) await t.note('POST', `things/items/${name}`, { n: 1.5, list: [null] });
  await t.note('GET', 'things/items/a');
  await t.note('LIST', 'things/items');
  await t.note('LIST', 'things/items/none');
  await t.note('PATCH', 'things/items/a', { n: 2 }, { headers: { 'Content-Type': 'application/merge-patch+json' } });
  await t.note('DELETE', 'things/items/a');
  await t.note('GET', 'things/items/a');
  await t.note('GET', 'things/echo?one=1&two=a&two=b', undefined, { headers: { 'X-Test': 'yes' } });
  await t.note('POST', 'things/echo');
  await t.note('GET', 'things/nowhere');
  await t.note('POST', 'things/nowhere', {});
  await t.note('DELETE', 'things/echo');
  for (const path of ['things/', 'things/items/a'])
    await t.note('GET', `${path}?help=1`, undefined, {
      pick: ({ body }) => [body.help, Object.keys(body.openapi.paths)],
    });
  await t.note('GET', 'sys/internal/specs/openapi', undefined, {
    pick: ({ body }) => Object.keys(body.paths).filter((path) => path.startsWith('/things/')),
  });
  await t.send('POST', 'sys/policies/password/letters', { policy: 'length = 8\nrule "charset" { charset = "a" }' });
  await t.note('GET', 'things/system');
  const failures = 'plain response invalid only-invalid denied denied-response coded both with-data rate';
  for (const name of failures.split(' ')) await t.note('POST', `things/fail/${name}`, {});
  for (const name of failures.split(' ')) await t.note('POST', `things/public/fail/${name}`, {}, { token: '' });
  await t.status('POST', 'things/fail/key', {});
  for (const method of ['GET', 'POST'])
    for (const name of 'nothing empty warning raw no-content status wrapped'.split(' '))
      await t.note(method, `things/respond/${name}`);
  const header = (...names) => ({ pick: ({ headers }) => names.map((name) => headers.get(name)) });
  await t.note('GET', 'things/respond/raw', undefined, header('content-type'));
  await t.note('GET', 'things/respond/header', undefined, header('x-test', 'x-other'));
  await t.note('GET', 'things/respond/redirect', undefined, header('location'));
  await t.note('GET', 'things/respond/large', undefined, { pick: ({ body }) => body.data.text.length });
  await t.status('GET', 'things/respond/token');
  await t.note('GET', 'things/items/ab', undefined, { headers: { 'X-Vault-Wrap-TTL': '30s' } });
});

const policies = conversation(async (t) => {
  await t.register('secret', 'guarded', 'secrets', { args: ['-single'] });
  await t.note('POST', 'sys/mounts/guarded', { type: 'guarded' });
  for (const path of ['public/a', 'public', 'open/any/door', 'open/any/window', 'open/a/b/door', 'echo'])
    await t.status('GET', `guarded/${path}`, undefined, { token: '' });
  await t.note('GET', 'guarded/public/a');
  const token = await t.tokenWith(`
    path "guarded/*" { capabilities = ["read", "update"] }
    path "guarded/admin/granted" { capabilities = ["read", "sudo"] }
    path "guarded/items/new" { capabilities = ["create"] }`);
  for (const path of ['admin/a', 'admin/granted', 'exact', 'exactly'])
    await t.status('GET', `guarded/${path}`, undefined, { token });
  for (const path of ['items/new', 'items/new', 'items/other', 'echo'])
    await t.note('POST', `guarded/${path}`, { a: 1 }, { token });
});

const leases = conversation(async (t) => {
  await t.register('secret', 'passes', 'secrets');
  await t.note('POST', 'sys/mounts/passes', { type: 'passes' });
  const { lease_id } = await t.note('POST', 'passes/pass', { holder: 'ann' });
  await t.note('POST', 'sys/leases/renew', { lease_id });
  await t.note('POST', 'sys/leases/renew', { lease_id, increment: 300 });
  await t.note('POST', 'sys/leases/revoke', { lease_id, sync: true });
  await t.note('GET', 'passes/items/revoked-ann', undefined, { pick: ({ body }) => body.data.internal });
  const unrenewed = await t.note('POST', 'passes/pass', { holder: 'bob' });
  await t.note('POST', 'sys/leases/revoke', { lease_id: unrenewed.lease_id, sync: true });
  await t.note('GET', 'passes/items/revoked-bob');
  const banned = await t.note('POST', 'passes/pass', { holder: 'banned' });
  await t.status('POST', 'sys/leases/renew', { lease_id: banned.lease_id });
  await t.note('DELETE', 'sys/mounts/passes');
});

const logins = conversation(async (t) => {
  await t.register('auth', 'people', 'auth');
  await t.register('secret', 'mirror', 'secrets');
  await t.note('POST', 'sys/auth/people', { type: 'people' });
  await t.note('POST', 'sys/mounts/mirror', { type: 'mirror' });
  await t.send('PUT', 'sys/policies/acl/reader', { policy: 'path "mirror/*" { capabilities = ["read"] }' });
  await t.send('POST', 'sys/policies/password/letters', { policy: 'length = 8\nrule "charset" { charset = "a" }' });
  const { accessor } = (await t.send('GET', 'sys/auth/people')).body.data;
  const group = (await t.send('POST', 'identity/group', { name: 'staff', type: 'external' })).body.data;
  await t.send('POST', 'identity/group-alias', { name: 'staff', mount_accessor: accessor, canonical_id: group.id });
  const logIn = async (name, user) => {
    await t.note('POST', `auth/people/users/${name}`, { password: 'right', ...user });
    return t.note('POST', 'auth/people/login', { name, password: 'right' }, { token: '' });
  };
  const token = (await logIn('ann', { token_policies: 'reader', token_ttl: '1h' })).auth.client_token;
  await t.note('POST', 'auth/people/login', { name: 'ann', password: 'wrong' }, { token: '' });
  await t.note('GET', 'mirror/echo', undefined, { token });
  await t.note('GET', 'mirror/system', undefined, { token });
  await t.note('POST', 'auth/people/users/ann', { password: 'right', token_ttl: '2h' });
  const lease = { token, pick: ({ body }) => [body.auth.lease_duration, body.auth.policies] };
  for (let count = 0; count < 2; count++) await t.note('POST', 'auth/token/renew-self', {}, lease);
  await t.note('POST', 'auth/people/users/ann', { password: '' });
  await t.note('POST', 'auth/token/renew-self', {}, { token });
  await t.note('DELETE', 'auth/people/users/ann');
  await logIn('batch', { token_type: 'batch', token_ttl: '5m' });
  await logIn('bare', { token_policies: 'reader', token_no_default_policy: true, token_num_uses: 3, token_period: 60 });
  await t.note('POST', 'auth/people/users/root', { password: 'right', token_policies: 'root' });
  await t.status('POST', 'auth/people/login', { name: 'root', password: 'right' }, { token: '' });
  await t.note('POST', 'sys/quotas/rate-limit/slow', { path: 'auth/people', role: 'batch', rate: 1, interval: '1h' });
  for (const name of ['batch', 'batch', 'bare'])
    await t.status('POST', 'auth/people/login', { name, password: 'right' }, { token: '' });
});

const versions = conversation(async (t) => {
  const running = async (path) => {
    const pick = ({ body }) => [body.data.plugin_version, body.data.running_plugin_version, body.data.running_sha256];
    await t.note('GET', `sys/mounts/${path}`, undefined, { pick });
    await t.note('GET', `${path}/about`, undefined, { pick: ({ body }) => body.data?.version });
  };
  const ours = ({ body }) => [
    body.data.secret.includes('app'),
    body.data.detailed.filter(({ name }) => name === 'app'),
  ];
  await t.register('secret', 'app', 'secrets', { args: ['-version=v1.0.0'] });
  await t.register('secret', 'app', 'secrets', { args: ['-version=v1.10.0'], version: '1.10.0' });
  await t.register('secret', 'app', 'secrets', { version: 'v1.9' });
  await t.note('GET', 'sys/plugins/catalog', undefined, { pick: ours });
  await t.note('LIST', 'sys/plugins/catalog/secret', undefined, {
    pick: ({ body }) => body.data.keys.filter((name) => name === 'app'),
  });
  for (const query of ['', '?version=v1.0.0', '?version=1.9.0', '?version=v3.0.0'])
    await t.note('GET', `sys/plugins/catalog/secret/app${query}`);
  await t.note('POST', 'sys/mounts/newest', { type: 'app' });
  await running('newest');
  await t.note('POST', 'sys/mounts/oldest', {
    type: 'plugin',
    plugin_name: 'app',
    config: { plugin_version: '1.0.0' },
  });
  await running('oldest');
  await t.status('POST', 'sys/mounts/missing', { type: 'app', config: { plugin_version: 'v3.0.0' } });
  await t.note('POST', 'oldest/items/kept', { a: 1 });
  await t.status('POST', 'sys/mounts/oldest/tune', { plugin_version: 'v3.0.0' });
  await t.note('POST', 'sys/mounts/oldest/tune', { plugin_version: 'v1.10.0' });
  await t.note('GET', 'sys/mounts/oldest/tune', undefined, { pick: ({ body }) => body.data });
  await running('oldest');
  await t.status('POST', 'sys/plugins/reload/backend', { mounts: ['oldest'] });
  await running('oldest');
  await t.note('GET', 'oldest/items/kept');
  await t.status('POST', 'sys/plugins/pins/secret/app', { version: 'v3.0.0' });
  await t.note('POST', 'sys/plugins/pins/secret/app', { version: '1.0.0' });
  await t.note('GET', 'sys/plugins/pins/secret/app');
  await t.note('GET', 'sys/plugins/pins');
  await running('newest');
  await t.note('POST', 'sys/plugins/reload/secret/app', {});
  await running('newest');
  await t.note('POST', 'sys/mounts/pinned', { type: 'app' });
  await running('pinned');
  await t.status('POST', 'sys/mounts/against', { type: 'app', config: { plugin_version: 'v1.10.0' } });
  await t.status('POST', 'sys/mounts/newest/tune', { plugin_version: 'v1.9.0' });
  await t.status('DELETE', 'sys/plugins/catalog/secret/app?version=v1.0.0');
  await t.note('DELETE', 'sys/plugins/pins/secret/app');
  await t.status('POST', 'sys/plugins/reload/backend', { plugin: 'app' });
  await running('newest');
  await running('pinned');
  await t.note('DELETE', 'sys/plugins/catalog/secret/app?version=v1.9.0');
  await t.register('secret', 'app', 'secrets');
  await t.note('GET', 'sys/plugins/catalog', undefined, { pick: ours });
  await t.note('POST', 'sys/mounts/unversioned', { type: 'app' });
  await running('unversioned');
  // Only Coffer warns that the plugin is in use.
  await t.send('DELETE', 'sys/plugins/catalog/secret/app');
  await running('unversioned');
  await t.note('DELETE', 'sys/mounts/unversioned');
});

const catalog = conversation(async (t) => {
  const sha256 = sha256Of(t.directory, 'secrets');
  const register = (path, body) =>
    t.status('POST', `sys/plugins/catalog/${path}`, { command: 'secrets', sha256, ...body });
  await register('secret/bad', { command: 'missing' });
  await register('secret/bad', { command: '../secrets' });
  await register('secret/bad', { args: ['-version=v1.0.0'], version: 'v2.0.0' });
  await register('secret/bad', { version: 'v1.0.0+builtin' });
  await register('secret/bad', { command: 'secrets -single', args: ['-single'] });
  await register('secret/spaces', { command: 'secrets -single' });
  await t.note('GET', 'sys/plugins/catalog/secret/spaces');
  await register('secret/hash', { sha256: 'ab'.repeat(32) });
  await t.status('POST', 'sys/mounts/hash', { type: 'hash' });
  await t.status('GET', 'sys/mounts/hash');
  await t.status('POST', 'sys/mounts/options', { type: 'spaces', options: { fail: 'setup' } });
  await t.status('GET', 'sys/mounts/options');
  await register('auth/kind', {});
  await t.status('POST', 'sys/auth/kind', { type: 'kind' });
  await register('untyped', {});
  await t.note('GET', 'sys/plugins/catalog/secret/untyped');
  await t.note('DELETE', 'sys/plugins/catalog/secret/never');
  await register('secret/totp', {});
  await t.note('GET', 'sys/plugins/catalog/secret/totp');
  await t.note('POST', 'sys/mounts/shadow', { type: 'totp' });
  await t.note('GET', 'shadow/about');
});

const databases = conversation(async (t) => {
  const file = join(t.directory, 'database.jsonl');
  rmSync(file, { force: true });
  await t.register('database', 'file', 'database');
  await t.send('POST', 'sys/policies/password/letters', { policy: 'length = 8\nrule "charset" { charset = "a" }' });
  await t.note('POST', 'sys/mounts/db', { type: 'database' });
  const login = { username: 'admin', password: 'first', nested: { list: [1, true, null] }, port: '5432' };
  const connection = { plugin_name: 'file', allowed_roles: '*', password_policy: 'letters', file, ...login };
  await t.status('POST', 'db/config/main', { ...connection, password: 'wrong' });
  await t.status('POST', 'db/config/main', { ...connection, plugin_version: 'v9.0.0' });
  await t.note('POST', 'db/config/main', connection);
  const pick = ({ body: { data } }) => [data.plugin_name, data.plugin_version, data.connection_details];
  await t.note('GET', 'db/config/main', undefined, { pick });
  const statements = { creation_statements: ['make'], renew_statements: ['extend'], revocation_statements: ['drop'] };
  await t.note('POST', 'db/roles/app', { db_name: 'main', default_ttl: '1h', ...statements });
  const { lease_id } = await t.note('GET', 'db/creds/app');
  await t.status('POST', 'sys/leases/renew', { lease_id, increment: '2h' });
  await t.note('POST', 'sys/leases/revoke', { lease_id, sync: true });
  await t.note('POST', 'db/roles/broken', { db_name: 'main' });
  await t.status('GET', 'db/creds/broken');
  await t.status('POST', 'db/static-roles/fixed', { db_name: 'main', username: 'fixed', rotation_period: '1h' });
  await t.note('GET', 'db/static-creds/fixed', undefined, { pick: ({ body }) => body.data.password });
  await t.note('POST', 'db/rotate-root/main');
  await t.note('POST', 'sys/plugins/reload/database/file', {});
  await t.note('GET', 'db/creds/app');
  const calls = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  t.seen.push(...calls.map((line) => ({ request: 'the database', body: JSON.parse(line) })));
  await t.note('DELETE', 'sys/mounts/db');
});

export const CONVERSATIONS = { requests, policies, leases, logins, versions, catalog, databases };
