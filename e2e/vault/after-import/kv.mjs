import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ServerProcess, must } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';
import { environment } from '../programs.mjs';
import { remove } from './kind.mjs';

const TEMPLATES = {
  app: '{{ with secret "kv/data/app" }}{{ .Data.metadata.version }} {{ .Data.data | toJSON }}{{ end }}',
  keys: 'keys:{{ range secrets "kv/metadata/keys/" }}{{ with secret (printf "kv/data/keys/%s" .) }} {{ .Data.data.key }}{{ end }}{{ end }}',
};

function startAgent({ url }, token, { program, folder, onStop }) {
  const at = (name) => join(folder, `agent-${name}`);
  const config = {
    vault: { address: url },
    auto_auth: { method: [{ type: 'token_file', config: { token_file_path: at('token') } }] },
    template_config: { static_secret_render_interval: '1s' },
    template: Object.entries(TEMPLATES).map(([name, contents]) => ({ contents, destination: at(name) })),
  };
  writeFileSync(at('token'), token);
  writeFileSync(at('config.json'), JSON.stringify(config));
  const agent = new ServerProcess([program, 'agent', `-config=${at('config.json')}`], at('log'), environment());
  onStop(() => agent.end());
}

async function fill({ mount, write, read }) {
  await mount('kv', 'kv', { options: { version: '2' } });
  await eventually('KV version 2', () => read('kv/config'));
  await write('kv/metadata/app', { max_versions: 4, cas_required: true });
  for (let cas = 0; cas < 5; cas++) await write('kv/data/app', { data: { n: cas + 1 }, options: { cas } });
  await write('kv/delete/app', { versions: [4] });
  await write('kv/destroy/app', { versions: [3] });
  for (const key of ['ann', 'bob']) await write(`kv/data/keys/${key}`, { data: { key } });
  await mount('kv1', 'kv');
  await write('kv1/team/app', { n: 1 });
  await write('sys/policies/acl/agent', { policy: 'path "kv/*" { capabilities = ["read", "list"] }' });
  return (await write('auth/token/create', { policies: ['agent'] })).auth.client_token;
}

/** @type {import('./kind.mjs').Kind} */
export async function kv(old, context) {
  const token = await fill(old);
  const renders = (name, expected) =>
    eventually(`the file ${name}`, () => {
      assert.equal(readFileSync(join(context.folder, `agent-${name}`), 'utf8'), expected);
      return true;
    });
  return {
    async 'patch with check-and-set, which drops the oldest version'(server) {
      startAgent(server, token, context);
      await renders('app', '5 {"n":5}');
      await assert.rejects(server.write('kv/data/app', { data: { n: 0 } }), /check-and-set/);
      const headers = { 'Content-Type': 'application/merge-patch+json' };
      const patch = { data: { p: 1 }, options: { cas: 5 } };
      await must({ url: server.url, token: server.cluster.token }, 'PATCH', 'kv/data/app', patch, { headers });
      await renders('app', '6 {"n":5,"p":1}');
      assert.deepEqual(Object.keys((await server.read('kv/metadata/app')).data.versions), ['3', '4', '5', '6']);
    },
    async 'undelete, and roll back'({ cluster, write, read }) {
      await write('kv/undelete/app', { versions: [4] });
      await assert.rejects(read('kv/data/app?version=3'), /"status":404/);
      const { code, stderr } = await cluster.cli(cluster.nodes[0], ['kv', 'rollback', '-version=4', 'kv/app']);
      assert.equal(code, 0, stderr);
      await renders('app', '7 {"n":4}');
    },
    async 'empty a folder, and fill it again'(server) {
      await renders('keys', 'keys: ann bob');
      await remove(server, 'kv/metadata/keys/ann');
      await renders('keys', 'keys: bob');
      await remove(server, 'kv/metadata/keys/bob');
      await renders('keys', 'keys:');
      assert.equal((await server.write('kv/data/keys/ann', { data: { key: 'new' } })).data.version, 1);
      await renders('keys', 'keys: new');
    },
    async 'move a version 1 mount, and upgrade it'({ write, read }) {
      await write('sys/remount', { from: 'kv1', to: 'moved' });
      await eventually('the move', () => read('moved/team/app'));
      await write('sys/mounts/moved/tune', { options: { version: '2' } });
      assert.deepEqual((await eventually('the upgrade', () => read('moved/data/team/app'))).data.data, { n: 1 });
    },
  };
}
