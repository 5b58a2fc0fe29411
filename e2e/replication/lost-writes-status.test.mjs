/** `resolved` and `complete` in the report of lost writes, compared with what the new primary really accepts. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';

const LOGIN = { password: 'a-user-password' };

const post = (site, path, body = {}, options) => site.must('POST', path, body, options);
const get = async (site, path) => (await site.must('GET', path)).data;

async function upgrade(site, mount) {
  await post(site, `sys/mounts/${mount}/tune`, { options: { version: '2' } });
  await eventually('the mount is upgraded', () => get(site, `${mount}/data/note`));
}

/** Gives the secret and the auth method of this name other storage keys. */
async function move(site, name) {
  await upgrade(site, name);
  const { data } = await post(site, 'sys/remount', { from: `auth/${name}`, to: `team/auth/${name}` });
  const state = () => get(site, `sys/remount/status/${data.migration_id}`);
  await eventually('the auth method has moved', async () => (await state()).migration_info.status === 'success');
}

describe('the status of lost writes', () => {
  let a, b, derived;

  const report = () => get(a, `${DR}/secondary/lost-writes`);
  const setLink = (action) => [a, b].forEach(({ balancer }) => balancer[action]());

  async function objects(fields) {
    await caughtUp(b, a);
    const wanted = Object.entries(fields);
    return (await report()).objects.filter((object) => wanted.every(([name, value]) => object[name] === value));
  }

  const statuses = async (fields) => (await objects(fields)).map(({ status }) => status);

  async function cut() {
    await caughtUp(a, b);
    setLink('cut');
    await a.until('it is alone', ({ secondaries }) => secondaries[0].connection_status === 'disconnected');
  }

  before(async () => {
    a = await Site.start({ balanced: true });
    b = await Site.start({ balanced: true });
    await post(a, 'sys/namespaces/team');
    for (const mount of ['early', 'late', 'upgraded']) {
      await post(a, `sys/mounts/${mount}`, { type: 'kv' });
      await post(a, `${mount}/note`, { value: 'one' });
    }
    for (const mount of ['early', 'late', 'slow']) await post(a, `sys/auth/${mount}`, { type: 'userpass' });
    await post(a, 'sys/mounts/secret', { type: 'kv-v2' });
    await post(a, 'secret/data/note', { data: { value: 'one' } });
    await post(a, 'identity/entity', { name: 'eve', policies: ['admin'] });
    for (const mount of ['people', 'others']) {
      await post(a, `team/sys/auth/${mount}`, { type: 'userpass' });
      await post(a, `team/auth/${mount}/users/ann`, LOGIN);
    }
    await post(a, 'team/auth/people/login/ann', LOGIN);
    await post(a, 'sys/auth/approle', { type: 'approle' });
    await post(a, 'auth/approle/role/app', { role_id: 'app' });
    const { secret_id } = (await post(a, 'auth/approle/role/app/secret-id')).data;
    await post(a, 'sys/policies/acl/orphans', {
      policy: 'path "auth/token/create-orphan" { capabilities = ["update"] }',
    });
    const token = (await post(a, 'auth/token/create', { policies: ['orphans'] })).auth.client_token;
    await link(a, b, 'b');

    await cut();
    for (const path of ['early/note', 'late/note', 'sys/auth/early', 'sys/auth/late', 'team/auth/people/users/ann'])
      await a.must('DELETE', path);
    await a.must('DELETE', 'sys/auth/slow');
    await post(a, 'auth/approle/role/app/secret-id/destroy', { secret_id });
    await post(a, 'auth/token/revoke', { token });
    await post(a, 'identity/entity/name/eve', { disabled: true, policies: [] });
    await post(a, 'secret/metadata/note', { max_versions: 1 });
    await upgrade(a, 'upgraded');

    await eventually('a promotion', () => post(b, `${DR}/secondary/promote`));
    derived = {
      user: await post(b, 'team/auth/people/login/ann', LOGIN),
      'secret-id': await post(b, 'auth/approle/login', { role_id: 'app', secret_id }),
      token: await post(b, 'auth/token/create-orphan', {}, { token }),
    };
    await post(b, 'team/auth/others/login/ann', LOGIN);
    await move(b, 'early');
    await post(b, 'sys/auth/slow/tune', { description: 'changed after the failover' });
    setLink('heal');
    await a.until('it is fenced', ({ fenced }) => fenced);
    await post(a, `${DR}/secondary/update-primary`);
    await caughtUp(b, a);
    await move(b, 'late');
    const command = ['operator', 'replication', 'repeat-revocations', '-yes', b.nodes[0].url];
    assert.match((await a.cluster.cli(a.nodes[0], command)).stderr, /Repeated/);
  });
  after(() => Promise.all([a?.stop(), b?.stop()]));

  for (const type of ['user', 'secret-id', 'token'])
    it(`is resolved once the token is revoked that a withdrawn ${type} obtained after the failover`, async () => {
      await b.refuses('GET', 'auth/token/lookup-self', undefined, 403, /permission denied/, {
        token: derived[type].auth.client_token,
      });
      // Deleting the user has revoked a second token.
      assert.deepEqual(await statuses({ type }), Array(type === 'token' ? 2 : 1).fill('resolved'));
    });

  for (const name of ['early', 'late'])
    for (const [fields, path] of [
      [{ type: 'mount', name: `auth/${name}/` }, `team/sys/auth/${name}`],
      [{ type: 'secret', mount: `${name}/` }, `${name}/metadata/note`],
    ])
      it(`follows a deleted ${fields.type} that the new primary moved ${name}`, async () => {
        assert.deepEqual(await statuses(fields), ['changed']);
        await b.must('DELETE', path);
        if (fields.type === 'mount') {
          assert.match(String((await objects(fields))[0].details.unknown), /^batch tokens/);
          for (const step of ['', '/retire']) await post(b, `sys/rotate/batch-token-key${step}`);
        }
        assert.deepEqual(await statuses(fields), ['resolved']);
      });

  it('counts a key rotation right after the report on a link that is slow in one direction', async (t) => {
    const reconnect = (inboundDelayMs) => {
      Object.assign(b.balancer, { inboundDelayMs }).cut();
      b.balancer.heal();
    };
    reconnect(400);
    t.after(() => reconnect(0));
    const fields = { type: 'mount', name: 'auth/slow/' };
    await b.must('DELETE', 'sys/auth/slow');
    assert.match(String((await objects(fields))[0].details.unknown), /^batch tokens/);
    for (const step of ['', '/retire']) await post(b, `sys/rotate/batch-token-key${step}`);
    assert.deepEqual(await statuses(fields), ['resolved']);
  });

  it('does not take a lost KV upgrade for the deletion of its secrets', async () => {
    const found = await objects({ type: 'secret', mount: 'upgraded/' });
    assert.deepEqual([...new Set(found.map(({ impact }) => impact))], ['data']);
  });

  it('keeps the removed policies of an entity that is disabled again', async () => {
    assert.deepEqual(await statuses({ name: 'eve' }), ['changed', 'resolved']);
  });

  it('lists the lost settings of a secret for review', async () => {
    const [{ impact, details }] = await objects({ mount: 'secret/' });
    assert.deepEqual([impact, details.max_versions], ['review', 1]);
  });

  it('is incomplete on a primary that may have been replaced again', async () => {
    assert.equal((await report()).complete, true);
    await switchOver(b, a);
    await cut();
    await eventually('a promotion', () => post(b, `${DR}/secondary/promote`));
    assert.match(String((await report()).incomplete_reasons), /disconnected/);
  });

  it('is incomplete once the cluster was linked again without a failback', async () => {
    await post(a, `${DR}/primary/disable`);
    setLink('heal');
    await link(b, a, 'a', { force: true });
    assert.match(String((await report()).incomplete_reasons), /linked again/);
  });
});
