/** Access that release 0.7.0 left open ends with the upgrade, without a further command. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { RELEASE_TIMING, programOf, releaseOf, serverCommandOf } from './releases.mjs';

const RELEASE = releaseOf('e77f0f4c');
const NAMESPACE = 'team/';
const SECRETS = ['shop/dev', 'shop/prod', 'blog/dev', 'stripe'];

let cluster;

const server = () => ({ url: cluster.nodes[0].url, token: cluster.token });
const write = (path, body = {}) => must(server(), 'POST', NAMESPACE + path, body);

function run(program, line) {
  const env = { ...process.env, VAULT_ADDR: server().url, VAULT_TOKEN: cluster.token, VAULT_NAMESPACE: NAMESPACE };
  try {
    return execFileSync(program, line.split(' '), { env, encoding: 'utf8', stdio: 'pipe' });
  } catch (error) {
    if (error.status === 2 && line.startsWith('operator upgrade check')) return error.stdout;
    throw error;
  }
}

const tokenWith = async (policy) => (await write('auth/token/create', { policies: [policy] })).auth.client_token;

async function readableBy(token) {
  const readable = [];
  for (const name of SECRETS) {
    const { status } = await call(server().url, 'GET', `${NAMESPACE}kv/data/${name}`, { token });
    if (status === 200) readable.push(name);
  }
  return readable;
}

/** Logs in with a new secret ID of a new role. */
async function appRoleLogin(name, fields) {
  const role = `auth/approle/role/${name}`;
  await write(role, { role_id: name, token_period: '1h', ...fields });
  const { secret_id } = (await write(`${role}/secret-id`)).data;
  const { auth } = await write('auth/approle/login', { role_id: name, secret_id });
  return { token: auth.client_token, destroy: () => write(`${role}/secret-id/destroy`, { secret_id }) };
}

describe('after an upgrade from 0.7.0', () => {
  const tokens = {};
  const logins = {};
  let predicted, owner;

  before(async () => {
    cluster = await Cluster.start({ nodes: 1, command: await serverCommandOf(RELEASE), ...RELEASE_TIMING });
    await must(server(), 'POST', 'sys/namespaces/team');
    await write('sys/mounts/kv', { type: 'kv-v2' });
    for (const name of SECRETS) await write(`kv/data/${name}`, { data: { key: name } });
    const formerCli = await programOf(RELEASE);
    run(formerCli, 'project create -mount=kv -environments=dev,prod -protect=prod -shared=prod=kv/stripe shop');
    run(formerCli, 'project create -force -mount=kv -environments=dev -shared=dev=kv/shop/prod blog');
    for (const role of ['shop.approver', 'shop.reader.prod', 'blog.viewer', 'blog.reader.dev'])
      tokens[role] = await tokenWith(`project.${role}`);
    assert.deepEqual(await readableBy(tokens['shop.approver']), ['shop/dev', 'shop/prod', 'stripe']);
    assert.deepEqual(await readableBy(tokens['blog.viewer']), ['shop/prod', 'blog/dev']);

    await write('sys/auth/userpass', { type: 'userpass' });
    await write('auth/userpass/users/olga', { password: 'password', token_policies: 'project.shop.owner' });
    owner = (await write('auth/userpass/login/olga', { password: 'password' })).auth;

    await write('sys/auth/approle', { type: 'approle' });
    logins.kept = await appRoleLogin('kept');
    logins.usedUp = await appRoleLogin('used-up', { secret_id_num_uses: 1 });
    logins.destroyed = await appRoleLogin('destroyed');
    await logins.destroyed.destroy();

    predicted = JSON.parse(run(coffer, 'operator upgrade check -format=json')).changed_objects;
    await cluster.upgrade(cluster.nodes[0]);
    await cluster.ready();
  });
  after(() => cluster?.stop());

  it('only its readers read a protected environment, and all else stays readable', async () => {
    const expected = {
      'shop.approver': ['shop/dev'],
      'shop.reader.prod': ['shop/prod', 'stripe'],
      'blog.viewer': ['blog/dev'],
      'blog.reader.dev': ['blog/dev'],
    };
    await eventually('the policies are narrowed', async () => {
      for (const [role, names] of Object.entries(expected)) assert.deepEqual(await readableBy(tokens[role]), names);
      return true;
    });
  });

  it('an owner does not become a reader of a protected environment alone', async () => {
    const sent = { token: owner.client_token, body: { member_entity_ids: [owner.entity_id] } };
    const { status } = await call(
      server().url,
      'POST',
      `${NAMESPACE}identity/group/name/project.shop.reader.prod`,
      sent,
    );
    assert.deepEqual([status, await readableBy(owner.client_token)], [200, ['shop/dev']]);
  });

  it('the upgrade check has named the projects', () => {
    assert.deepEqual(predicted.map(({ code, path, needs_action }) => `${code} ${path} ${needs_action}`).sort(), [
      'project-approvers sys/policies/acl/project.blog.approver false',
      'project-approvers sys/policies/acl/project.shop.approver false',
      'protected-share sys/policies/acl/project.blog.reader.dev true',
    ]);
  });

  it('the narrowed policies count as generated ones', () => {
    for (const name of ['shop', 'blog']) assert.doesNotMatch(run(coffer, `project show ${name}`), /edited manually/);
  });

  it('the former client does not write the former policies back', async () => {
    const formerCli = await programOf(RELEASE);
    for (const name of ['shop', 'blog'])
      assert.throws(() => run(formerCli, `project create -force ${name}`), /upgrade this client/);
    assert.deepEqual(await readableBy(tokens['shop.approver']), ['shop/dev']);
  });

  it('a token renews unless its secret ID was destroyed', async () => {
    const statuses = {};
    for (const [name, { token }] of Object.entries(logins))
      statuses[name] = (await call(server().url, 'POST', `${NAMESPACE}auth/token/renew-self`, { token })).status;
    assert.deepEqual(statuses, { kept: 200, usedUp: 200, destroyed: 400 });
  });
});
