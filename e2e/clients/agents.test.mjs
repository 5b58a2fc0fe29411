/** AI agents: tokens of another issuer in the place of ours, and tools that hand secrets on unseen. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { TestIssuer } from '@coffer/testing/issuer';
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

describe('an agent', () => {
  let server;
  let folder;
  let issuer;
  const ask = async (method, path, body) => {
    const answer = await call(server.url, method, path, { token: server.token, body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer)}`);
    return answer.body?.data;
  };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-agents-'));
    server = await startDevServer();
    issuer = await TestIssuer.open();
    for (const name of ['mine', 'yours'])
      await ask('POST', `secret/data/${name}`, { data: { password: `of-${name}` } });
    await ask('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
  });
  after(async () => {
    issuer?.close();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('does for a person what both may do, and its token says', async () => {
    const name = 'sys/config/oauth-resource-server/idp';
    await ask('POST', name, { issuer_id: issuer.url, jwks_uri: issuer.keysUrl });
    const { config_id: id } = await ask('GET', name);
    const alias = async (entity, sub) => {
      const data = { external_id: sub, mount_accessor: `oauth-resource-server_root_${id}`, canonical_id: entity };
      await ask('POST', 'identity/entity-alias', { name: sub, ...data });
    };
    await ask('POST', 'sys/policies/acl/reader', { policy: 'path "secret/*" { capabilities = ["read"] }' });
    const { id: ann } = await ask('POST', 'identity/entity', { name: 'ann', policies: 'reader' });
    const { id: bot } = await ask('POST', 'identity/entity', { name: 'bot' });
    await alias(ann, 'ann-sub');
    await alias(bot, 'bot-sub');
    const agent = { display_name: 'helper', entity_id: bot, ceiling_policies: 'reader' };
    await ask('POST', 'identity/agent-registry/register', agent);
    const grant = { type: 'vault:path_access', path: 'secret/data/mine', capabilities: ['read'] };
    const token = issuer.token({ sub: 'ann-sub', act: { sub: 'bot-sub' }, authorization_details: [grant] }, Date.now());
    const read = async (path) => {
      const { status, body } = await call(server.url, 'GET', path, { token });
      return [status, body?.data?.data?.password];
    };
    assert.deepEqual(await read('secret/data/mine'), [200, 'of-mine']);
    assert.deepEqual(await read('secret/data/yours'), [403, undefined]);
    await ask('POST', 'identity/oidc/key/k', { allowed_client_ids: '*' });
    await ask('POST', 'identity/oidc/role/r', { key: 'k' });
    await ask('POST', 'sys/mounts/spiffe', { type: 'spiffe' });
    await ask('POST', 'spiffe/config', { trust_domain: 'example.org' });
    await ask('POST', 'spiffe/role/r', { template: '{"sub": "/{{identity.entity.name}}"}' });
    await ask('POST', 'sys/policies/acl/reader', { policy: 'path "*" { capabilities = ["read", "update"] }' });
    await ask('POST', `identity/entity/id/${bot}`, { policies: 'reader' });
    // A token that says "this is Ann" knows no ceiling: the agent gets one for itself alone.
    const mint = async (claims) => {
      const all = [{ ...grant, path: '*', capabilities: ['read', 'update'] }];
      const shown = issuer.token({ ...claims, authorization_details: all }, Date.now());
      const signed = await call(server.url, 'GET', 'identity/oidc/token/r', { token: shown });
      const svid = await call(server.url, 'POST', 'spiffe/role/r/mintjwt', { token: shown, body: { audience: 'a' } });
      return [signed.status, svid.status];
    };
    assert.deepEqual(await mint({ sub: 'ann-sub', act: { sub: 'bot-sub' } }), [403, 403]);
    assert.deepEqual(await mint({ sub: 'bot-sub' }), [200, 200]);
    await ask('POST', 'sys/policies/acl/reader', { policy: 'path "other" { capabilities = ["read"] }' });
    assert.deepEqual(await read('secret/data/mine'), [403, undefined]);
    const lines = readFileSync(join(folder, 'audit.log'), 'utf8');
    assert.match(lines, /"display_name":"agent-helper"/);
    assert.ok(!lines.includes(token.split('.')[2]));
    for (const entity_id of [ann, bot]) {
      const { entries } = await ask('POST', 'sys/internal/audit/search', { entity_id, path: 'secret/data/yours' });
      assert.deepEqual(
        entries.map(({ entry }) => [entry.auth.entity_id, entry.auth.actor_entity_id]),
        [[ann, bot]],
      );
    }
    const { readers } = await ask('POST', 'sys/internal/audit/secret-readers', { path: 'secret/mine' });
    assert.deepEqual(
      readers.map((one) => [one.client_name, one.actor_entity_id]),
      [['helper (agent) for ann-sub', bot]],
    );
  });

  it('finds secrets by tools, and hands them on without a look', async () => {
    const client = new Client({ name: 'test', version: '1' });
    const env = { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: server.token };
    await client.connect(new StdioClientTransport({ command: coffer, args: ['mcp'], env }));
    try {
      const { tools } = await client.listTools();
      assert.deepEqual(tools.map((tool) => tool.name).sort(), [
        'explain_access',
        'list_secrets',
        'read_secret',
        'search_secrets',
      ]);
      const use = async (tool, sent) => {
        const { content, isError } = await client.callTool({ name: tool, arguments: sent });
        return isError ? content[0].text : JSON.parse(content[0].text);
      };
      assert.deepEqual(await use('list_secrets', { path: 'secret' }), { names: ['mine', 'yours'] });
      assert.deepEqual(await use('search_secrets', { text: 'MIN' }), { paths: ['secret/mine'] });
      const found = await use('read_secret', { path: 'secret/mine' });
      assert.ok(!JSON.stringify(found).includes('of-mine'));
      const { body } = await call(server.url, 'POST', 'sys/wrapping/unwrap', { token: found.wrapping_token });
      assert.equal(body.data.data.password, 'of-mine');
      assert.match((await use('explain_access', { path: 'secret/data/mine' })).message, /root/);
      assert.match(await use('read_secret', {}), /path: expected a string/);
      assert.match(await use('read_secret', { path: 'secret/none' }), /nothing at this path/);
      // It is the path that a search tells, not that of the secret "mine" in the HTTP interface.
      await ask('POST', 'secret/data/data/mine', { data: { password: 'of-the-folder' } });
      const { wrapping_token: token } = await use('read_secret', { path: 'secret/data/mine' });
      const opened = await call(server.url, 'POST', 'sys/wrapping/unwrap', { token });
      assert.equal(opened.body.data.data.password, 'of-the-folder');
      for (const tool of ['list_secrets', 'read_secret'])
        assert.match(await use(tool, { path: '../../../../secret/data/mine' }), /must not contain/);
      assert.match(await use('read_secret', { path: 'secret/\ud800' }), /^path: expected Unicode/);
    } finally {
      await client.close();
    }
  });
});
