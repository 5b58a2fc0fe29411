/** Conditional writes to an external plugin and to its entries in the catalog. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, must } from '../harness/cluster.mjs';
import { eventually, node, root } from '../harness/program.mjs';
import { pluginDirectory, register, removeDirectory } from './programs.mjs';

const SDK = join(root, 'libs/plugins/shared/plugin');
const INVENTED = 'A'.repeat(43);

describe('a conditional write', () => {
  let directory, cluster, server;

  async function send(method, path, { body, etag, token = server.token } = {}) {
    const headers = { 'x-vault-token': token, 'x-coffer-details': 'true', ...(etag && { 'x-coffer-if-match': etag }) };
    const response = await fetch(`${server.url}/v1/${path}`, { method, headers, body: body && JSON.stringify(body) });
    return { status: response.status, etag: response.headers.get('x-coffer-etag'), text: await response.text() };
  }

  async function tokenWith(name, rule) {
    await must(server, 'POST', `sys/policies/acl/${name}`, { policy: `path "sample/*" {\n${rule}\n}` });
    return (await must(server, 'POST', 'auth/token/create', { policies: [name] })).auth.client_token;
  }

  before(async () => {
    directory = pluginDirectory();
    const entry = join(SDK, 'src/sample-main.fixture.ts');
    execFileSync(node, [join(SDK, 'bundle.mjs'), entry, join(directory, 'sample'), `--node=${node}`]);
    cluster = await Cluster.start({ nodes: 1, settings: `plugin_directory = "${directory}"\n` });
    server = { url: cluster.nodes[0].url, token: cluster.token };
    await register(server, directory, 'secret', 'sample', 'sample');
    await must(server, 'POST', 'sys/mounts/sample', { type: 'sample' });
  });
  after(async () => {
    await cluster?.stop();
    removeDirectory(directory);
  });

  // Only the first of these paths has an existence check.
  for (const path of ['sample/counts/a', 'sample/values/a'])
    it(`lets one of concurrent writes to ${path} succeed, to create and to update`, async () => {
      for (const start of [0, 10]) {
        const { etag } = await send('GET', path);
        const writes = [1, 2, 3].map((by) => send('POST', path, { etag, body: { by: start + by } }));
        const rejected = (await Promise.all(writes)).filter(({ status }) => status >= 300);
        assert.equal(rejected.length, 2);
        for (const { text } of rejected) assert.match(text, /cas-mismatch/);
      }
    });

  it('deletes only what was read', async () => {
    const path = 'sample/counts/deleted';
    await send('POST', path);
    const { etag } = await send('GET', path);
    await send('POST', path);
    assert.match((await send('DELETE', path, { etag })).text, /cas-mismatch/);
    const current = await send('GET', path);
    assert.equal((await send('DELETE', path, { etag: current.etag })).status, 204);
  });

  it('keeps no credential that its read generates', async () => {
    assert.equal((await send('GET', 'sample/creds/leased')).etag, null);
    assert.match((await send('POST', 'sample/creds/compared', { etag: INVENTED })).text, /cas-mismatch/);
    const users = async () => (await must(server, 'GET', 'sample/about')).data.users;
    await eventually('the credential is revoked', async () => (await users()).join() === 'leased');
  });

  it('makes the plugin read nothing for a token that may only write', async () => {
    const token = await tokenWith('writer', 'capabilities = ["create", "update"]');
    const { etag } = await send('GET', 'sample/counts/unread');
    const { status, text } = await send('POST', 'sample/counts/unread', { etag, token });
    assert.equal(status, 400);
    assert.match(text, /X-Coffer-If-Match: .* needs read/);
  });

  it('pins a version only if there is still no pin', async () => {
    const path = 'sys/plugins/pins/secret/pinned';
    for (const version of ['v1.0.0', 'v2.0.0'])
      await register(server, directory, 'secret', 'pinned', 'sample', { version });
    const { status, etag } = await send('GET', path);
    assert.equal(status, 404);
    assert.equal((await send('POST', path, { etag, body: { version: 'v1.0.0' } })).status, 200);
    assert.match((await send('POST', path, { etag, body: { version: 'v2.0.0' } })).text, /cas-mismatch/);
  });

  it('registers a version only once with create_only', async () => {
    const fields = { version: 'v1.0.0', create_only: true };
    await register(server, directory, 'secret', 'once', 'sample', fields);
    await assert.rejects(register(server, directory, 'secret', 'once', 'sample', fields), /already registered/);
  });

  it('keeps a registration with create_only at the path without a type', async () => {
    const { data } = await must(server, 'GET', 'sys/plugins/catalog/secret/once?version=v1.0.0');
    const body = { command: data.command, sha256: data.sha256, version: data.version, create_only: true };
    assert.match((await send('POST', 'sys/plugins/catalog/once', { body })).text, /already registered/);
  });
});
