/** Deleting a role or user of an external auth plugin ends its tokens. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { node, root } from '../harness/program.mjs';
import { pluginDirectory, register, removeDirectory } from './programs.mjs';

const SDK = join(root, 'libs/plugins/shared/plugin');

describe('the tokens of an external auth method', () => {
  let directory, cluster, standby;

  const tokenFrom = async (path, body, token) =>
    (await must({ ...standby, token }, 'POST', path, body)).auth.client_token;
  const statusOf = async (token) => (await call(standby.url, 'GET', 'auth/token/lookup-self', { token })).status;
  const statusesOf = (tokens) => Promise.all(tokens.map(statusOf));

  before(async () => {
    directory = pluginDirectory();
    const entry = join(SDK, 'src/grants-main.fixture.ts');
    execFileSync(node, [join(SDK, 'bundle.mjs'), entry, join(directory, 'grants'), `--node=${node}`]);
    cluster = await Cluster.start({ nodes: 2, settings: `plugin_directory = "${directory}"\n` });
    const [{ url }] = await cluster.standbys();
    standby = { url, token: cluster.token };
    await register(standby, directory, 'auth', 'grants', 'grants');
    await must(standby, 'POST', 'sys/auth/grants', { type: 'grants' });
    await must(standby, 'POST', 'sys/policies/acl/app', {
      policy: 'path "auth/token/create" { capabilities = ["update"] }',
    });
  });
  after(async () => {
    await cluster?.stop();
    removeDirectory(directory);
  });

  /** Writes a role or user. @returns a batch token, a renewed service token and its child */
  async function issueTokens(folder, name, names) {
    const path = `${folder}/${name.toLowerCase()}`;
    const logIn = async (type) => {
      await must(standby, 'POST', `auth/grants/${path}`, { token_policies: 'app', token_type: type });
      return tokenFrom('auth/grants/login', { path, ...names(name) }, '');
    };
    const batch = await logIn('batch');
    const service = await logIn('service');
    await tokenFrom('auth/token/renew-self', {}, service);
    return [batch, service, await tokenFrom('auth/token/create', {}, service)];
  }

  const CASES = [
    ['role', 'its metadata', (name) => ({ metadata: { role: name } })],
    ['role', 'its internal data', (name) => ({ internal: { role: name } })],
    ['role', 'its internal data, beside a user', (name) => ({ internal: { role: name }, metadata: { username: 'a' } })],
    ['role', 'its metadata, beside a user', (name) => ({ internal: { username: 'a' }, metadata: { role: name } })],
    ['user', 'its metadata', (name) => ({ metadata: { username: name } })],
    ['user', 'its internal data', (name) => ({ internal: { username: name } })],
  ];

  for (const [index, [type, place, names]] of CASES.entries())
    it(`end with the ${type} that the login names in ${place}, twice in a row`, async () => {
      const folder = `${type}s`;
      const others = await issueTokens(folder, `other-${index}`, names);
      const ended = [];
      for (let round = 0; round < 2; round++) {
        const tokens = await issueTokens(folder, `Deleted-${index}`, names);
        assert.deepEqual(await statusesOf(tokens), [200, 200, 200]);
        assert.equal((await statusesOf(ended)).includes(200), false);
        await must(standby, 'DELETE', `auth/grants/${folder}/deleted-${index}`);
        assert.deepEqual(await statusesOf(tokens), [403, 403, 403]);
        ended.push(...tokens);
      }
      assert.deepEqual(await statusesOf(others), [200, 200, 200]);
    });
});
