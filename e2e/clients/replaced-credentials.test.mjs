/** The agent and `run -watch` after an early rotation and a new login. PostgreSQL judges what they deliver. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Agents } from '../harness/agents.mjs';
import { call, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';

const STATIC = 'db/static-creds/app';
const WITHIN_MS = 20_000;
let server, postgresql, agents;

async function logIn(text) {
  const [user, password] = text.trim().split(' ');
  const client = new pg.Client({ host: '127.0.0.1', port: postgresql.port, database: 'postgres', user, password });
  await client.connect().finally(() => client.end());
  return text;
}
const accepted = (file) => eventually(`a login with ${file}`, () => logIn(agents.read(file)), WITHIN_MS);
const program = (file) => ['sh', '-c', `echo $username $password > ${agents.at(file)}; exec sleep 600`];
const options = (env) => ({
  cwd: agents.at(''),
  env: { PATH: process.env.PATH, HOME: agents.at(''), VAULT_ADDR: server.url, ...env },
});
const watch = (path, file, env) =>
  startCoffer(['run', '-watch', '-watch-interval=1s', `-path=${path}`, '--', ...program(file)], options(env));

async function storeLogin() {
  const { auth } = await agents.api('POST', 'auth/token/create', { policies: ['app'], ttl: '1h' });
  assert.equal((await startCoffer(['login', auth.client_token], options()).ended).code, 0);
  return auth.client_token;
}

before(async () => {
  postgresql = await runPostgresqlWithPasswords();
  postgresql.run('CREATE ROLE app LOGIN');
  server = await startDevServer();
  agents = await Agents.beside(server);
  await agents.api('POST', 'sys/policies/acl/app', { policy: 'path "db/*" { capabilities = ["read"] }' });
  await agents.api('POST', 'sys/mounts/db', { type: 'database' });
  const connection = { plugin_name: 'postgresql-database-plugin', connection_url: postgresql.url, allowed_roles: '*' };
  await agents.api('POST', 'db/config/pg', connection);
  await agents.api('POST', 'db/static-roles/app', { db_name: 'pg', username: 'app', rotation_period: '24h' });
  const creation_statements = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
  await agents.api('POST', 'db/roles/dynamic', { db_name: 'pg', creation_statements, default_ttl: '1h' });
});
after(async () => {
  await agents?.stop();
  await server?.stop();
  await postgresql?.program.remove();
});

it('follows an early rotation in templates, exec, the cache and run -watch', async () => {
  const interval = 'template_config { static_secret_render_interval = "1s" }';
  const contents = (...keys) =>
    `contents = ${JSON.stringify(`{{ with secret "${STATIC}" }}${keys.map((key) => `{{ .Data.${key} }}`).join(' ')}{{ end }}`)}`;
  const template = `template { ${contents('username', 'password', 'ttl')} destination = "${agents.at('file')}" }`;
  const { url } = await agents.listening([coffer, 'agent'], 'files', `${interval}\n${template}\ncache {}`);
  const variables = ['username', 'password'].map((key) => `env_template "${key}" { ${contents(key)} }`);
  const exec = `exec { command = ${JSON.stringify(program('exec'))} }`;
  agents.start([coffer, 'agent'], 'exec', [agents.autoAuth('exec'), interval, ...variables, exec].join('\n'));
  watch(STATIC, 'run', { VAULT_TOKEN: server.token });
  const allWork = async () => {
    await Promise.all(['file', 'exec', 'run'].map(accepted));
    const { body } = await call(url, 'GET', STATIC, { token: agents.read('files.token') });
    await logIn(`app ${body.data.password}`);
  };
  await allWork();
  const first = agents.read('file');
  await sleep(2500);
  assert.equal(agents.read('file'), first, 'the countdown of the TTL is no change');
  await agents.api('POST', 'db/rotate-role/app');
  await assert.rejects(logIn(first));
  await allWork();
});

it('continues with a new login, unless VAULT_TOKEN chose the token', async () => {
  const token = await storeLogin();
  const commands = [
    watch('db/creds/dynamic', 'dynamic'),
    watch(STATIC, 'static'),
    watch('db/creds/dynamic', 'pinned', { VAULT_TOKEN: token }),
  ];
  const [first, , pinned] = await Promise.all(['dynamic', 'static', 'pinned'].map(accepted));
  await agents.api('POST', 'auth/token/revoke', { token });
  await agents.api('POST', 'db/rotate-role/app');
  await eventually('the revocation', () => assert.rejects(logIn(first)).then(() => true));
  await commands[1].printed(/Run "coffer login"/);
  await storeLogin();
  const [second] = await Promise.all(['dynamic', 'static'].map(accepted));
  await commands[2].printed(/VAULT_TOKEN.*start again/);
  commands[0].child.kill('SIGTERM');
  assert.doesNotMatch((await commands[0].ended).stderr, /may still be valid/);
  await assert.rejects(logIn(second));
  assert.equal(agents.read('pinned'), pinned);
});
