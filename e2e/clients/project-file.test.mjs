/** A project file, for its author and for someone who has cloned it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, beforeEach, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { freePort } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';

let server, cwd, home;
const newFolder = () => mkdtempSync(join(server.folder, 'folder-'));
const start = (line, env, terminal) =>
  startCoffer(line.split(' '), { cwd, terminal, env: { PATH: process.env.PATH, HOME: home, ...env } });
async function run(line, expected = 0, env = {}) {
  const { code, stdout, stderr } = await start(line, env).ended;
  assert.equal(code, expected, `${line}: ${stderr}`);
  return stdout + stderr;
}
const init = (flags = '-login-path=staff') =>
  `project init -address=${server.url} -ns=team -method=userpass ${flags} dev=kv/dev prod=kv/dev prod=kv/prod`;
const LOGIN = 'login username=developer password=secret';

before(async () => {
  server = await startDevServer();
  for (const [path, body] of Object.entries({
    'sys/namespaces/team': {},
    'team/sys/mounts/kv': { type: 'kv-v2' },
    'team/kv/data/dev': { data: { A: 'dev', B: 'dev' } },
    'team/kv/data/prod': { data: { B: 'prod' } },
    'team/sys/policies/acl/reader': { policy: 'path "kv/data/*" { capabilities = ["read"] }' },
    'team/sys/auth/staff': { type: 'userpass' },
    'team/auth/staff/users/developer': { password: 'secret', token_policies: 'reader' },
  }))
    assert.ok((await call(server.url, 'POST', path, { token: 'root', body })).status < 300, path);
});
beforeEach(() => void ([cwd, home] = [newFolder(), newFolder()]));
after(() => server?.stop());

it('gives commands the address, namespace, login and paths, also in a subdirectory', async () => {
  writeFileSync(join(home, '.vault-token'), 'other');
  await run(init());
  assert.match(await run(init(), 1), /exists already/);
  mkdirSync((cwd = join(cwd, 'src')));
  assert.match(await run('run true', 2), /coffer login/);
  await run(LOGIN);
  assert.equal(await run('run printenv A B'), 'dev\ndev\n');
  assert.equal(await run('run -env=prod printenv A B'), 'dev\nprod\n');
  assert.equal(await run('run -path=kv/prod printenv A B', 1), 'prod\n');
  assert.equal(await run('run -set=B=${A}! printenv A B'), 'dev\ndev!\n');
  assert.match(await run('run -env=qa true', 1), /no environment "qa".*dev, prod/);
  assert.equal(await run('kv get -field=B kv/prod'), 'prod');
  await run('login root');
  assert.equal(await run('print token'), 'root\n');
  assert.equal(await run('print token', 0, { COFFER_PROJECT: 'off' }), 'other\n');
  assert.equal(readFileSync(join(home, '.vault-token'), 'utf8'), 'other');
});

it('asks before the first login, and again when the auth method changes', async () => {
  await run(init());
  home = newFolder();
  for (const [reply, expected] of Object.entries({ no: 1, yes: 0 })) {
    const { child, ended, printed } = start(LOGIN, {}, true);
    await printed(/127\.0\.0\.1:\d+ \(without TLS\), namespace "team", auth method "userpass" at "staff"[^]*"yes"/);
    child.stdin.write(`${reply}\n`);
    assert.equal((await ended).code, expected);
  }
  await run(LOGIN);
  await run(init('-force -login-path=other'), 0, { HOME: newFolder() });
  assert.match(await run(LOGIN, 1), /-yes to send your credentials .* at "other"/);
});

it('cannot put the token into a variable', async () => {
  const env = { VAULT_ADDR: server.url, VAULT_TOKEN: 'root' };
  for (const path of [
    'auth/token/lookup-self',
    'team/auth/token/lookup-self',
    'sys/mounts',
    'identity/oidc/config',
    'team/auth/staff/users/developer',
  ])
    for (const dev of [{ paths: [path] }, { variables: { URL: `https://a.test/\${${path}#id}` } }]) {
      writeFileSync(join(cwd, '.coffer.json'), JSON.stringify({ address: server.url, environments: { dev } }));
      assert.match(await run('run -env=dev true', 2, env), /is not in a secrets engine/);
    }
});

it('sends a new address nothing before consent, and never an existing token', async (t) => {
  const seen = [];
  const other = createServer(({ headers }, response) => {
    seen.push(headers['x-vault-token']);
    response.writeHead(403).end('{}');
  }).listen(await freePort(), '127.0.0.1');
  t.after(() => other.close());
  await once(other, 'listening');
  await run(init());
  await run(LOGIN);
  writeFileSync(join(home, '.vault-token'), 'root');
  writeFileSync(join(cwd, '.coffer.json'), JSON.stringify({ address: `http://127.0.0.1:${other.address().port}` }));
  const env = { VAULT_TOKEN: 'root' };

  for (const line of ['run -path=kv/dev true', 'unwrap root', 'operator unseal key'])
    assert.match(await run(line, 2, env), /Nothing was sent/);
  await run('login root', 1, env);
  await run('kv', 0, { ...env, COMP_LINE: 'coffer kv get kv/' });
  await run('token lookup', 0, { ...env, VAULT_ADDR: server.url });
  assert.deepEqual(seen, []);

  await run('login -yes typed', 2, env);
  assert.match(await run('token lookup', 2, env), /VAULT_TOKEN is not used/);
  assert.deepEqual(seen, ['typed', undefined]);
});
