/** `coffer login -method=aws` and the agent, as they are built, with credentials of the environment or as an instance; moto stands for AWS. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { EC2Client, RunInstancesCommand } from '@aws-sdk/client-ec2';
import { CreateAccessKeyCommand, CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { SigningRegion } from '../../libs/plugins/auth/aws/dist/aws-world.fixture.js';
import { runMoto } from '../../libs/testing/dist/databases/index.js';
import { ServerProcess, call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';

describe('the command line, with credentials of AWS', () => {
  let moto;
  let server;
  let key;

  const credentials = { accessKeyId: 'an-id', secretAccessKey: 'secret' };
  const write = async (path, body) =>
    assert.equal((await call(server.url, 'POST', path, { body, token: server.token })).status, 204);

  before(async () => {
    [moto, server] = await Promise.all([runMoto(), startDevServer()]);
    const iam = new IAMClient({ endpoint: moto.url, region: 'us-east-1', credentials });
    await iam.send(new CreateUserCommand({ UserName: 'ann' }));
    ({ AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName: 'ann' })));
    iam.destroy();
    await write('sys/auth/aws', { type: 'aws' });
    const places = { sts_endpoint: moto.url, iam_endpoint: moto.url, endpoint: moto.url };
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

  it('takes credentials from a profile, a process, a container and an instance', async (test) => {
    const { AccessKeyId, SecretAccessKey } = key;
    const document = JSON.stringify({
      Version: 1,
      AccessKeyId,
      SecretAccessKey,
      Token: 't',
      Expiration: '2100-01-01T00:00:00Z',
    });
    const service = createServer(({ url }, response) => response.end(url.endsWith('/ann') ? document : 'ann'));
    await once(service.listen(0, '127.0.0.1'), 'listening');
    test.after(() => service.close());
    const endpoint = `http://127.0.0.1:${service.address().port}`;
    const config = join(server.folder, 'aws-config');
    writeFileSync(
      config,
      `[profile keys]\naws_access_key_id = ${AccessKeyId}\naws_secret_access_key = ${SecretAccessKey}\n` +
        `[profile process]\ncredential_process = echo '${document}'\n`,
    );
    const base = {
      PATH: process.env.PATH,
      HOME: server.folder,
      VAULT_ADDR: server.url,
      AWS_CONFIG_FILE: config,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
    for (const source of [
      { AWS_PROFILE: 'keys' },
      { AWS_PROFILE: 'process' },
      { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/ann` },
      { AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint, AWS_EC2_METADATA_DISABLED: 'false' },
    ]) {
      const args = ['login', '-no-store', '-format=json', '-method=aws', 'role=ann'];
      const { stdout } = await promisify(execFile)(coffer, args, { env: { ...base, ...source } });
      assert.equal(JSON.parse(stdout).auth.metadata.account_id, '123456789012');
    }
  });

  it('counts for the quota of the role that it does not name', async () => {
    const body = { path: 'auth/aws', role: 'ann', rate: 1, interval: '1h' };
    await call(server.url, 'POST', 'sys/quotas/rate-limit/ann', { body, token: server.token });
    const keys = { AWS_ACCESS_KEY_ID: key.AccessKeyId, AWS_SECRET_ACCESS_KEY: key.SecretAccessKey };
    assert.equal(login(keys, []).status, 0);
    assert.match(login({ ...keys, VAULT_MAX_RETRIES: '0' }, []).stderr, /rate limit quota exceeded: "ann"/);
  });

  /** Starts an instance that has a role, and its metadata service, which wants a session as IMDSv2 does. */
  async function instance() {
    const ec2 = new EC2Client({ endpoint: moto.url, region: 'us-east-1', credentials });
    const { Instances } = await ec2.send(
      new RunInstancesCommand({ ImageId: 'ami-12c6146b', MinCount: 1, MaxCount: 1 }),
    );
    ec2.destroy();
    const region = new SigningRegion();
    await write('auth/aws/config/certificate/here', { aws_public_cert: region.certPem, type: 'identity' });
    const short = { token_ttl: 3, token_max_ttl: 3 };
    await write('auth/aws/role/web', { auth_type: 'ec2', bound_ami_id: 'ami-12c6146b', ...short });
    const { identity, signature } = region.document(Instances[0].InstanceId);
    const answers = {
      'PUT /latest/api/token undefined': 'session',
      'GET /latest/dynamic/instance-identity/document session': atob(identity),
      'GET /latest/dynamic/instance-identity/signature session': signature.replace(/.{76}/g, '$&\n'),
    };
    const service = createServer(({ method, url, headers }, response) => {
      const answer = answers[`${method} ${url} ${headers['x-aws-ec2-metadata-token']}`];
      response.writeHead(answer ? 200 : 401).end(answer);
    });
    await once(service.listen(0, '127.0.0.1'), 'listening');
    return service;
  }

  it('keeps the agent of an instance logged in, by one nonce', async (test) => {
    const service = await instance();
    const folder = mkdtempSync(join(tmpdir(), 'coffer-ec2-'));
    const [config, sink] = [join(folder, 'agent.hcl'), join(folder, 'token')];
    writeFileSync(
      config,
      `vault { address = "${server.url}" }
       auto_auth {
         method "aws" { config = { type = "ec2" role = "web" } }
         sink "file" { config = { path = "${sink}" } }
       }`,
    );
    const place = `AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:${service.address().port}`;
    const agent = new ServerProcess(['env', place, coffer, 'agent', `-config=${config}`], join(folder, 'log'));
    test.after(async () => {
      await agent.end();
      service.close();
      rmSync(folder, { recursive: true });
    });
    const tokens = new Set();
    await eventually('a second login', () => {
      assert.match(agent.log, /logged in/);
      return tokens.add(readFileSync(sink, 'utf8')).size > 1 || assert.fail(agent.log);
    });
  });

  it('says where this is no instance', () => {
    const { status, stderr } = login({ AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:1' }, ['type=ec2']);
    assert.equal(status, 2);
    assert.match(
      stderr,
      /Error authenticating: failed to get the identity document from the EC2 instance metadata service/,
    );
  });

  it('says where there are none', () => {
    const { status, stderr } = login({ HOME: '/nowhere' });
    assert.equal(status, 2);
    assert.match(stderr, /Error authenticating: no AWS credentials found/);
  });
});
