/** A server that sets itself up. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';

const PASSWORD = 'canary-of-the-seed';

const seeds = (folder, type = 'userpass') => `
initialize "logins" {
  request "method" {
    operation = "create"
    path      = "sys/auth/${type}"
    data      = { type = "${type}" }
  }
  request "ann" {
    operation = "update"
    path      = "auth/userpass/users/ann"
    data = {
      password       = { eval_source = "file", path = "${join(folder, 'password')}" }
      token_policies = ["dev"]
    }
  }
  request "login" {
    operation = "update"
    path      = "auth/userpass/login/ann"
    data = { password = { eval_source = "request", request_name = "ann", field_selector = ["data", "password"] } }
  }
}
initialize "secrets" {
  request "audit" {
    operation = "update"
    path      = "sys/audit/kv"
    data = { type = "file", options = { file_path = "stdout", filter = "mount_type == kv" } }
  }
  request "store" {
    operation = "update"
    path      = "sys/mounts/kv"
    data      = { type = "kv" }
  }
  request "first" {
    operation = "update"
    path      = "kv/first"
    data = {
      user = {
        eval_source     = "response"
        initialize_name = "logins"
        response_name   = "login"
        field_selector  = ["auth", "metadata", "username"]
      }
    }
  }
}
`;

describe('a new cluster with initialize blocks', () => {
  let cluster;
  let node;
  before(async () => {
    cluster = await Cluster.start({ nodes: 1, initialise: false, settings: '' });
    [node] = cluster.nodes;
    await node.process.end();
    writeFileSync(join(cluster.folder, 'password'), PASSWORD);
  });
  after(() => cluster?.stop());
  const configure = (text) => {
    cluster.settings = text;
    cluster.configure(node);
  };
  const log = (text) => eventually(text, async () => node.process.log.includes(text), 60_000);

  it('is refused with the line and column of a mistake, before it starts', () => {
    configure(seeds(cluster.folder).replace('operation = "create"', 'operation = "crate"'));
    const line =
      readFileSync(node.configFile, 'utf8')
        .split('\n')
        .findIndex((text) => text.includes('crate')) + 1;
    const { status, stdout } = spawnSync(coffer, ['server', `-config=${node.configFile}`, '-test'], {
      encoding: 'utf8',
    });
    assert.equal(status, 1);
    assert.ok(
      stdout.includes(`${node.configFile}:${line}:17: operation: expected one of create, read, update`),
      stdout,
    );
  });

  it('says which request fails, and goes on with it once that is mended', async () => {
    configure(seeds(cluster.folder, 'userpas'));
    await cluster.launch(node);
    await cluster.initialise();
    await log('logins/method\\": 400');
    assert.match(node.process.log, new RegExp(`${node.id}.hcl:\\d+:3: request .*logins/method`));
    await node.process.end();
    configure(seeds(cluster.folder));
    await cluster.restart(node);
    await log('self-initialization complete');
    const read = await cluster.request(node, 'GET', 'kv/first');
    assert.deepEqual(read.body.data, { user: 'ann' });
  });

  it('enables a filtered audit device by a request', async () => {
    assert.deepEqual(Object.keys((await cluster.must('GET', 'sys/audit')).data), ['kv/']);
    await log('"path":"kv/first"');
    assert.doesNotMatch(node.process.log, /"mount_type":"system"/);
  });

  it('does it once, leaves no token of its own, and tells no password', async () => {
    await node.process.end();
    await cluster.restart(node);
    const { body } = await cluster.request(node, 'LIST', 'auth/token/accessors');
    // of the operator, and of the login
    assert.equal(body.data.keys.length, 2);
    assert.equal(node.process.log.match(/self-initialization complete/g).length, 1);
    assert.ok(!node.process.log.includes(PASSWORD));
  });
});

it('a development server can keep its data, and begin with some', async () => {
  const folder = join(process.env.TMPDIR ?? '/tmp', `coffer-kept-${process.pid}`);
  const seed = `${folder}.hcl`;
  writeFileSync(
    seed,
    'initialize "a" { request "b" { operation = "update" path = "secret/data/a" data = { data = { b = 1 } } } }',
  );
  const flags = [`-dev-data=${folder}`, `-config=${seed}`];
  const ask = (server, method, path, body) => call(server.url, method, `secret/data/${path}`, { token: 'root', body });
  const first = await startDevServer({ flags });
  try {
    await eventually('the first secret', async () => (await ask(first, 'GET', 'a')).body?.data?.data.b === 1, 60_000);
    assert.equal((await ask(first, 'PUT', 'mine', { data: { c: 2 } })).status, 200);
  } finally {
    await first.stop();
  }
  const second = await startDevServer({ flags });
  try {
    assert.equal((await ask(second, 'GET', 'mine')).body.data.data.c, 2);
  } finally {
    await second.stop();
    rmSync(folder, { recursive: true });
    rmSync(seed);
  }
});

const ANN_MAKES_KEYS = `
initialize "keys" {
  request "policy" {
    operation = "update"
    path      = "sys/policies/acl/dev"
    data      = { policy = "path \\"sys/rotate/recovery/*\\" { capabilities = [\\"read\\", \\"update\\", \\"sudo\\"] } path \\"sys/metrics\\" { capabilities = [\\"read\\"] }" }
  }
}`;

const tokenOfAnn = async (url) =>
  (await call(url, 'PUT', 'auth/userpass/login/ann', { body: { password: PASSWORD } })).body.auth.client_token;

/** The status, and the metrics behind it. */
async function toldBy({ url }) {
  const { stdout } = spawnSync(coffer, ['status'], {
    env: { PATH: process.env.PATH, VAULT_ADDR: url },
    encoding: 'utf8',
  });
  return stdout + (await call(url, 'GET', 'sys/metrics?format=prometheus', { token: await tokenOfAnn(url) })).body;
}

/** The first recovery keys need a token alone, and the next ones need the first. */
async function makesRecoveryKeys({ url }) {
  const token = await tokenOfAnn(url);
  const body = { secret_shares: 1, secret_threshold: 1 };
  assert.equal((await call(url, 'PUT', 'sys/rotate/recovery/init', { body })).status, 403);
  const args = ['operator', 'rotate-keys', '-init', '-target=recovery', '-key-shares=2', '-key-threshold=2'];
  const env = { PATH: process.env.PATH, VAULT_ADDR: url, VAULT_TOKEN: token };
  const { stdout, stderr } = spawnSync(coffer, args, { env, encoding: 'utf8' });
  const keys = [...stdout.matchAll(/^Key \d: (\S+)$/gm)].map(([, key]) => key);
  assert.equal(keys.length, 2, stdout + stderr);

  const { nonce, required, complete } = (await call(url, 'PUT', 'sys/rotate/recovery/init', { token, body })).body.data;
  assert.deepEqual([required, complete], [2, undefined]);
  const give = async (key) =>
    (await call(url, 'PUT', 'sys/rotate/recovery/update', { token, body: { key, nonce } })).body;
  await give(keys[0]);
  assert.equal((await give(keys[1])).data.complete, true);
}

it('a cluster that key services unseal is there without anybody once they answer, and gets recovery keys later', async () => {
  const cluster = await Cluster.start({ nodes: 1, initialise: false });
  const [node] = cluster.nodes;
  let service;
  try {
    service = await startDevServer();
    await node.process.end();
    writeFileSync(join(cluster.folder, 'password'), PASSWORD);
    cluster.settings = `${seeds(cluster.folder)}${ANN_MAKES_KEYS}
seal "transit" {
  address    = "${service.url}"
  token      = "root"
  key_name   = "unseal"
  mount_path = "transit/"
}
`;
    cluster.configure(node);
    await cluster.launch(node);
    await eventually(
      'it is refused',
      async () => node.process.log.includes('the auto-unseal provider is failing'),
      60_000,
    );
    await call(service.url, 'PUT', 'sys/mounts/transit', { token: 'root', body: { type: 'transit' } });
    await call(service.url, 'PUT', 'transit/keys/unseal', { token: 'root', body: {} });
    await eventually('it is healthy', async () => (await call(node.url, 'GET', 'sys/health')).status === 200);
    const login = await call(node.url, 'PUT', 'auth/userpass/login/ann', { body: { password: PASSWORD } });
    assert.equal(login.status, 200, 'a healthy node has run its initialize requests');
    await eventually('all is done', async () => node.process.log.includes('self-initialization complete'), 60_000);
    await eventually('the log misses the keys', async () => node.process.log.includes('has no recovery keys'));
    assert.match(
      await toldBy(node),
      /Recovery Shares +0\n.*^Warning +this cluster has no recovery keys.*_missing 1$/ms,
    );
    await makesRecoveryKeys(node);
    const told = await toldBy(node);
    assert.match(told, /Recovery Shares +1\n.*_missing 0$/ms);
    assert.doesNotMatch(told, /Warning/);
    assert.equal(node.process.log.match(/has no recovery keys/g).length, 1);
  } catch (error) {
    error.message += cluster.logs(1500);
    throw error;
  } finally {
    await cluster.stop();
    await service?.stop();
  }
});
