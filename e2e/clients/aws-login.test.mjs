/** `coffer login -method=aws`, as it is built, with credentials of the environment; moto stands for AWS. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { CreateAccessKeyCommand, CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { runMoto } from '../../libs/testing/dist/databases/index.js';
import { call, cleanEnvironment, startDevServer } from '../cluster.mjs';
import { coffer } from '../program.mjs';

describe('the command line, with credentials of AWS', () => {
  let moto;
  let server;
  let key;

  before(async () => {
    [moto, server] = await Promise.all([runMoto(), startDevServer()]);
    const credentials = { accessKeyId: 'an-id', secretAccessKey: 'secret' };
    const iam = new IAMClient({ endpoint: moto.url, region: 'us-east-1', credentials });
    await iam.send(new CreateUserCommand({ UserName: 'ann' }));
    ({ AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName: 'ann' })));
    iam.destroy();
    const write = async (path, body) =>
      assert.equal((await call(server.url, 'POST', path, { body, token: server.token })).status, 204);
    await write('sys/auth/aws', { type: 'aws' });
    const places = { sts_endpoint: moto.url, iam_endpoint: moto.url };
    await write('auth/aws/config/client', { access_key: 'an-id', secret_key: 'secret', ...places });
    await write('auth/aws/role/ann', { bound_iam_principal_arn: 'arn:aws:iam::123456789012:user/ann' });
  });
  after(async () => {
    await server?.stop();
    await moto?.program.remove();
  });

  const login = (keys, named = ['role=ann']) => {
    const env = { ...cleanEnvironment(), VAULT_ADDR: server.url, AWS_EC2_METADATA_DISABLED: 'true', ...keys };
    return spawnSync(coffer, ['login', '-no-store', '-format=json', '-method=aws', ...named], {
      env,
      encoding: 'utf8',
    });
  };

  it('logs its user in', () => {
    const { stdout, stderr } = login({
      AWS_ACCESS_KEY_ID: key.AccessKeyId,
      AWS_SECRET_ACCESS_KEY: key.SecretAccessKey,
    });
    assert.equal(JSON.parse(stdout || '{}').auth?.metadata.account_id, '123456789012', stderr);
  });

  it('counts for the quota of the role that it does not name', async () => {
    const body = { path: 'auth/aws', role: 'ann', rate: 1, interval: '1h' };
    await call(server.url, 'POST', 'sys/quotas/rate-limit/ann', { body, token: server.token });
    const keys = { AWS_ACCESS_KEY_ID: key.AccessKeyId, AWS_SECRET_ACCESS_KEY: key.SecretAccessKey };
    assert.equal(login(keys, []).status, 0);
    assert.match(login({ ...keys, VAULT_MAX_RETRIES: '0' }, []).stderr, /rate limit quota exceeded: "ann"/);
  });

  it('says where there are none', () => {
    const { status, stderr } = login({ HOME: '/nowhere' });
    assert.equal(status, 2);
    assert.match(stderr, /Error authenticating: no credentials for AWS/);
  });
});
