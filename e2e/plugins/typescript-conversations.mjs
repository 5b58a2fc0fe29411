/** Requests to the sample plugin of `@coffer/plugin`, which Vault and Coffer must respond to alike. */
import assert from 'node:assert/strict';
import { eventually } from '../harness/program.mjs';

const anybody = { token: undefined };

async function paths(t) {
  await t.note('GET', 'sample/counts/a');
  await t.note('LIST', 'sample/counts');
  assert.equal((await t.note('POST', 'sample/counts/a', { by: '2', color: 'red' })).data.operation, 'create');
  for (const by of ['many', -1]) await t.note('POST', 'sample/counts/a', { by });
  await Promise.all(Array.from({ length: 20 }, () => t.send('POST', 'sample/counts/b')));
  assert.equal((await t.note('GET', 'sample/counts/total')).data.count, 22);
  await t.note('GET', 'sample/counts?list=true&after=a&limit=1');
  await t.note('DELETE', 'sample/counts/b');
  assert.deepEqual((await t.note('LIST', 'sample/counts/')).data.keys, ['a', 'total']);
  await t.note('GET', 'sample/counts/A');
  await t.note('GET', 'sample/nothing');
  await t.note('DELETE', 'sample/about');
  await t.note('POST', 'sample/values/a/b', { large: JSON.rawJSON('12345678901234567890'), text: 'é\n' });
  await t.note('GET', 'sample/values/a/b');
  for (const path of ['', 'counts/a']) assert.match((await t.note('GET', `sample/${path}?help=1`)).help, /DESCRIPTION/);
  await t.status('GET', 'sample/nothing?help=1');
}

async function errors(t) {
  const statuses = {
    ...{ raw: 202, warning: 200, reserved: 500, anyhow: 500, nothing: 404, 'bad-request': 400, 'not-found': 404 },
    ...{ 'permission-denied': 403, 'precondition-failed': 412, 'quota-exceeded': 429, 'outside-failed': 500 },
    ...{ standby: 503, overloaded: 503, unavailable: 503 },
  };
  for (const [how, status] of Object.entries(statuses)) {
    await t.note('POST', `sample/respond/${how}`);
    assert.equal(t.seen.at(-1).status, status, how);
  }
  await t.note('GET', 'sample/about?policies=true');
}

async function access(t) {
  const token = await t.tokenWith(`
    path "sample/counts/*" { capabilities = ["create"] }
    path "sample/later/*" { capabilities = ["update"] }`);
  await t.status('POST', 'sample/counts/new', {}, { token });
  await t.status('POST', 'sample/counts/new', {}, { token });
  await t.status('POST', 'sample/later/task', {}, { token });
  await t.status('GET', 'sample/about', undefined, anybody);
  await t.note('GET', 'sample/open/ann', undefined, anybody);
  assert.deepEqual(
    t.seen.slice(-5).map(({ status }) => status),
    [200, 403, 403, 403, 200],
  );
}

async function leasesAndTasks(t) {
  const users = async () => (await t.send('GET', 'sample/about')).body.data.users;
  const { lease_id } = await t.note('GET', 'sample/creds/ann');
  assert.equal((await t.note('PUT', 'sys/leases/renew', { lease_id, increment: 900 })).lease_duration, 900);
  await t.note('PUT', 'sys/leases/renew', { lease_id });
  await t.note('GET', 'sample/creds/bob?fail=true');
  await eventually('the rollback', async () => (await users()).join() === 'ann');
  await t.note('PUT', 'sys/leases/revoke', { lease_id, sync: true });
  assert.deepEqual(await users(), []);
  await t.note('POST', 'sample/later/task');
  await eventually('the task', async () => (await t.send('GET', 'sample/counts/task')).body.data?.count === 100);
}

export async function secretsEngine(t) {
  await t.register('secret', 'sample', 'sample');
  await t.send('PUT', 'sys/policies/password/short', { policy: 'length = 7\nrule "charset" { charset = "abc" }' });
  await t.status('POST', 'sys/mounts/wrong', { type: 'sample', options: { wrong: '1' } });
  await t.note('POST', 'sys/mounts/sample', { type: 'sample', options: { policy: 'short' } });
  for (const part of [paths, errors, access, leasesAndTasks]) await part(t);
  await t.note('POST', 'sys/mounts/sample/tune', { default_lease_ttl: 120 });
  const { data } = await t.note('GET', 'sample/about');
  assert.deepEqual([data.ttl, data.passwordLength], [120, 7]);
  await t.status('PUT', 'sys/plugins/reload/backend', { plugin: 'sample' });
  assert.deepEqual((await t.note('GET', 'sample/about')).data, data);
  await t.note('GET', 'sample/counts/a');
}

export async function authMethod(t) {
  await t.register('auth', 'sample', 'sample', { args: ['auth'] });
  await t.note('POST', 'sys/auth/sample', { type: 'sample' });
  await t.send('PUT', 'sys/policies/acl/about', { policy: 'path "sample/about" { capabilities = ["read"] }' });
  const role = { token_policies: 'about', token_ttl: 600, token_strictly_bind_ip: true };
  await t.note('POST', 'auth/sample/roles/ann', role);
  await t.note('POST', 'auth/sample/login', { name: 'bob' }, anybody);
  const { auth } = await t.note('POST', 'auth/sample/login', { name: 'ann' }, anybody);
  assert.deepEqual(auth.metadata, { role: 'ann', color: 'red' });
  const token = auth.client_token;
  const pick = ({ body: { data } }) => [data.bound_cidrs, data.display_name, data.meta, data.creation_ttl];
  await t.note('GET', 'auth/token/lookup-self', undefined, { token, pick });
  assert.equal((await t.note('GET', 'sample/about', undefined, { token })).data.alias, 'ann');
  await t.note('POST', 'auth/sample/roles/ann', { ...role, token_ttl: 300 });
  // The protocol has no field for `orphan`, so Vault loses it in a renewal.
  const renewal = { token, pick: ({ body }) => ({ ...body.auth, orphan: undefined }) };
  assert.equal((await t.note('POST', 'auth/token/renew-self', {}, renewal)).auth.lease_duration, 300);
  await t.note('POST', 'auth/sample/roles/ann', { token_policies: `${role.token_policies},other` });
  assert.equal((await t.send('POST', 'auth/token/renew-self', {}, { token })).status, 200);
  await t.note('POST', 'auth/sample/roles/ann', { token_policies: 'other' });
  // Vault turns every rejected renewal into a 500.
  assert.match((await t.send('POST', 'auth/token/renew-self', {}, { token })).body.errors[0], /policies have changed/);
}
