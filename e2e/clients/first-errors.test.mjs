/** What the CLI says if nothing is mounted, the address is wrong, or the server does not respond. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, it } from 'node:test';
import { cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, freePort } from '../harness/program.mjs';

const server = await startDevServer();
after(() => server.stop());

const run = (line, variables = {}) =>
  new Promise((resolve) => {
    const own = { HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: server.token };
    execFile(coffer, line.split(' '), { env: { ...cleanEnvironment(), ...own, ...variables } }, (error, _, stderr) =>
      resolve({ code: error?.code ?? 0, stderr }),
    );
  });

async function mock(t, handler) {
  const listener = createServer(handler).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  t.after(() => listener.close().closeAllConnections());
  return `http://127.0.0.1:${listener.address().port}`;
}

it('says that nothing is mounted, with a command that helps', async () => {
  for (const [line, code, text] of [
    ['kv put apps/a b=c', 2, /preflight capability check returned 403/],
    ['kv list -mount=apps a', 2, /preflight/],
    ['run -path=apps/a -- true', 2, /preflight/],
    ['read apps/a', 2, /^No value found at apps\/a/],
    ['list apps', 2, /^No value found at apps/],
    ['write apps/a b=c', 2, /no handler for route/],
    ['policy explain apps/data/a', 0, /^\nNothing/],
  ]) {
    const result = await run(line);
    assert.equal(result.code, code, line);
    assert.match(result.stderr, text);
    assert.match(result.stderr, /Nothing is mounted at apps.* coffer secrets enable -path=apps kv-v2\n$/s);
    assert.doesNotMatch(result.stderr, /which rule decided/);
  }
  assert.match((await run('write auth/userpass/users/a password=b')).stderr, /coffer auth enable -path=userpass/);
  assert.equal((await run('read secret/data/a')).stderr, 'No value found at secret/data/a\n');

  await must(server, 'POST', 'sys/namespaces/team', {});
  for (const put of ['kv put -namespace=team apps/a b=c', 'kv put team/more/a b=c']) {
    await run(/secrets enable .*/.exec((await run(put)).stderr)[0]);
    assert.equal((await run(put)).code, 0);
  }
});

it('tells only a token that may know, and spends none of its uses', async () => {
  await must(server, 'PUT', 'sys/policies/acl/one', { policy: 'path "absent/data/a" { capabilities = ["read"] }' });
  const { auth } = await must(server, 'POST', 'auth/token/create', { policies: ['one'], num_uses: 1 });
  const narrow = { VAULT_TOKEN: auth.client_token };
  const hidden = await run('kv get secret/a', narrow);
  assert.equal((await run('kv get other/a', narrow)).stderr, hidden.stderr.replaceAll('secret/', 'other/'));
  assert.match((await run('kv get -mount=absent a', narrow)).stderr, /Nothing is mounted at absent/);
  assert.equal((await run('token lookup', narrow)).code, 0);
});

it('names the setting with the wrong address', async () => {
  const { stderr } = await run('login root', { VAULT_ADDR: server.url.replace('http', 'https') });
  assert.match(stderr, /server gave HTTP response to HTTPS client/);
  assert.ok(stderr.includes(`VAULT_ADDR to ${server.url}`), stderr);
  const refused = await run(`status -address=http://127.0.0.1:${await freePort()}`);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /connection refused\n\n.*-address/);
});

it('says what it waits for, unless the server is at work', async (t) => {
  const silent = await mock(t, () => undefined);
  const busy = await mock(t, ({ method }, response) => setTimeout(() => response.end(), method === 'GET' ? 0 : 7000));
  const short = { VAULT_ADDR: silent, VAULT_CLIENT_TIMEOUT: '8s' };
  const [slow, ...stuck] = await Promise.all([
    run('write pki/root/generate/internal a=b', { VAULT_ADDR: busy }),
    run('run -path=secret/a -- true', short),
    run('status', short),
  ]);
  assert.deepEqual(slow, { code: 0, stderr: '' });
  for (const { stderr } of stuck)
    assert.match(stderr, /^Waiting for http:\/\/127\S+ to respond.*\n.*deadline exceeded/);
});
