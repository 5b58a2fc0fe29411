/** Revocations and rotations in a Redis server that locks Coffer out, and a full quota. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before } from 'node:test';
import { REDIS_ADMIN, runRedis } from '../../libs/testing/dist/databases/run-redis.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { conditionTest, restartAll, runCommand } from './condition-test.mjs';

let cluster;
let redis;
before(async () => {
  redis = await runRedis();
  acl('SETUSER', 'coffer', 'on', '>coffer-pw', '~*', '&*', '+@all');
  cluster = await Cluster.start({ nodes: 2 });
  await cluster.must('POST', 'sys/namespaces/team');
});
after(() => Promise.all([cluster?.stop(), redis.program.remove()]));

function acl(...args) {
  const login = ['--no-auth-warning', '--user', REDIS_ADMIN.username, '--pass', REDIS_ADMIN.password];
  return execFileSync('redis-cli', ['-p', String(redis.port), ...login, 'ACL', ...args], { encoding: 'utf8' });
}
const lockOut = () => acl('SETUSER', 'coffer', '-acl');
const admit = async () => acl('SETUSER', 'coffer', '+acl');
const isGone = (username) => async () => assert.ok(!acl('USERS').includes(username));
const request = async (method, path, body) => cluster.request(await cluster.active(), method, path, { body });

const connect = (mount, host, username = 'coffer') =>
  cluster.must('POST', `team/${mount}/config/redis`, {
    plugin_name: 'redis-database-plugin',
    host,
    port: redis.port,
    username,
    password: 'coffer-pw',
    allowed_roles: '*',
  });

async function mountWithLease(mount, username) {
  await cluster.must('POST', `team/sys/mounts/${mount}`, { type: 'database' });
  await connect(mount, '127.0.0.1', username);
  await cluster.must('POST', `team/${mount}/roles/app`, { db_name: 'redis', creation_statements: ['["+@read"]'] });
  return cluster.must('GET', `team/${mount}/creds/app`);
}

conditionTest('revocation-failing', 'the service rejects the revocation', async () => {
  const { lease_id, data } = await mountWithLease('-failing');
  lockOut();
  await cluster.must('PUT', 'team/sys/leases/revoke', { lease_id, sync: false });
  return { cluster, repair: admit, verify: isGone(data.username) };
});

conditionTest('revocation-unconfirmed', 'the former address of a connection rejects its copy', async () => {
  acl('SETUSER', 'former', 'on', '>coffer-pw', '~*', '&*', '+@all');
  const { lease_id } = await mountWithLease('-moved', 'former');
  await connect('-moved', 'localhost');
  acl('DELUSER', 'former');
  const other = await cluster.must('GET', 'team/-moved/creds/app');
  await cluster.must('PUT', 'team/sys/leases/revoke', { lease_id });
  const repair = async ({ command }) => {
    const unforced = runCommand(command.replace(' -force', ''), { cluster, node: cluster.nodes[0] });
    await assert.rejects(unforced, { code: 2, stderr: /\(condition:\s+revocation-unconfirmed\)/ });
  };
  const verify = async () => {
    assert.deepEqual((await request('PUT', 'team/sys/leases/lookup', { lease_id })).body, {
      errors: ['invalid lease'],
    });
    assert.ok(acl('USERS').includes(other.data.username));
  };
  return { cluster, repair, verify };
});

conditionTest('mount-tainted', 'a lease kept the mount from being disabled', async () => {
  const { data } = await mountWithLease('-old');
  lockOut();
  assert.match((await request('DELETE', 'team/sys/mounts/-old')).body.errors[0], /\(condition: mount-tainted\)/);
  return { cluster, repair: admit, verify: isGone(data.username) };
});

conditionTest('task-failing', 'a static role cannot be rotated', async () => {
  await mountWithLease('static');
  acl('SETUSER', 'app', 'on', '>first');
  await cluster.must('POST', 'team/static/static-roles/shared', {
    db_name: 'redis',
    username: 'app',
    rotation_period: 5,
  });
  lockOut();
  const former = acl('GETUSER', 'app');
  return { cluster, repair: admit, verify: async () => assert.notEqual(acl('GETUSER', 'app'), former) };
});

conditionTest('lease-quota-full', 'tokens fill a quota', async () => {
  const limit = (max) =>
    cluster.must('POST', 'sys/quotas/lease-count/team', { path: 'team/auth/token/', max_leases: max });
  const create = () => request('POST', 'team/auth/token/create', { policies: ['default'] });
  await limit(1);
  await create();
  assert.match((await create()).body.errors[0], /\(condition: lease-quota-full\)/);
  return { cluster, repair: () => limit(3), verify: async () => assert.equal((await create()).status, 200) };
});

conditionTest('tenant-quota-full', 'a tenant has all its tokens', async () => {
  const limit = (max) => cluster.must('POST', 'sys/quotas/tenant/small', { max_tokens: max });
  const create = async () => (await request('POST', 'small/auth/token/create', { policies: ['default'] })).status;
  const exceed = () => eventually('a request is rejected', async () => (await create()) === 429);
  await cluster.must('POST', 'sys/namespaces/small');
  await limit(1);
  await exceed();
  const restart = () => restartAll(cluster).then(exceed);
  return { cluster, restart, repair: () => limit(2), verify: async () => assert.equal(await create(), 200) };
});
