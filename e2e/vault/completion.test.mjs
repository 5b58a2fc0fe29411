/** Completion of names from Coffer and from Vault: in real shells at a terminal, and beside Vault's CLI. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { environment, skipWithout, startVault, vault } from './programs.mjs';

const run = promisify(execFile);
const SPECIAL = 'x$(id)`id`;&|>*?[a]{b,c}!#~\'"é';
const SHELLS = {
  bash: ['bash --norc -i', 'eval "$(coffer completion bash)"'],
  zsh: ['zsh -f -i', 'bindkey -e; autoload compinit; compinit -u -D; eval "$(coffer completion zsh)"'],
  fish: ['fish --no-config -i', 'coffer completion fish | source'],
};

/** What is typed, and the last argument that the shell makes of it. */
const IN_ALL_SHELLS = {
  'kv get sec\tsh\td\t': 'secret/shop/dev',
  'kv get -mount=sec\t': '-mount=secret/',
  'kv get secret/x\t': `secret/${SPECIAL}`,
};
const IN_BASH = {
  'kv get -mount secret two\t\t': 'two words/a:b=c',
  'kv get "secret/two w\t\t': 'secret/two words/a:b=c',
  'kv get secret/two\\ words/a:\t': 'secret/two words/a:b=c',
  'policy read sh\t': 'shop',
};

for (const [product, start] of Object.entries({ Coffer: startDevServer, Vault: startVault }))
  describe(`completion against ${product}`, { skip: skipWithout(vault) }, () => {
    let server;
    const write = (path, body = {}) => must(server, 'POST', path, body);
    const options = (more) => ({
      cwd: server.folder,
      timeout: 120_000,
      env: environment({
        PATH: `${dirname(coffer)}:${process.env.PATH}`,
        HOME: server.folder,
        LC_ALL: 'C.UTF-8',
        TERM: 'dumb',
        VAULT_ADDR: server.url,
        VAULT_TOKEN: server.token,
        ...more,
      }),
    });
    async function offered(line, more = {}, program = coffer) {
      const { stdout, stderr } = await run(program, [], options({ COMP_LINE: `vault ${line}`, ...more }));
      assert.equal(stderr, '');
      return stdout.split('\n').filter(Boolean).sort();
    }

    before(async () => {
      server = await start();
      for (const name of ['shop/dev', 'shop/prod', 'two%20words/a:b=c', '-address=x', encodeURIComponent(SPECIAL)])
        await write(`secret/data/${name}`, { data: { a: 'b' } });
      await write('sys/mounts/old/kv', { type: 'kv' });
      for (const name of ['one', 'other']) await write(`old/kv/${name}`, { a: 'b' });
      await write('sys/policies/acl/shop', { policy: 'path "secret/metadata/shop/*" { capabilities = ["list"] }' });
    });
    after(() => server?.stop());

    for (const shell of product === 'Coffer' ? Object.keys(SHELLS) : ['bash'])
      it(`inserts names as text in ${shell}`, async () => {
        const [command, setup] = SHELLS[shell];
        const cases = { ...IN_ALL_SHELLS, ...(shell === 'bash' && IN_BASH) };
        const script = `#!/bin/sh\nfor last; do :; done\nprintf '%s\\n' "$last" >> ${shell}.txt\n`;
        writeFileSync(join(server.folder, 'record'), script, { mode: 0o755 });
        // Ctrl-A goes to the start of the line.
        const lines = Object.keys(cases).map((keys) => `coffer ${keys}\x01./record `);
        const session = run('script', ['-qec', command, '/dev/null'], options());
        session.child.stdin.write([setup, ...lines, 'exit 0\n'].join('\n'));
        await session;
        const recorded = readFileSync(join(server.folder, `${shell}.txt`), 'utf8');
        assert.deepEqual(recorded.trimEnd().split('\n'), Object.values(cases));
      });

    it("offers what Vault's CLI offers", async () => {
      for (const line of ['kv get secret/shop/', 'policy read ', 'auth tune ']) {
        const expected = await offered(line, {}, vault);
        assert.notDeepEqual(expected, [], line);
        assert.deepEqual(await offered(line), expected, line);
      }
    });

    it('offers API paths, KV version 1 and folders, and no name that looks like a flag', async () => {
      assert.deepEqual(await offered('read secret/data/shop/d'), ['secret/data/shop/dev']);
      assert.deepEqual(await offered('kv diff x old/kv/'), ['old/kv/one', 'old/kv/other']);
      assert.deepEqual(await offered('kv list secret/'), ['secret/shop/', 'secret/two words/']);
      assert.deepEqual(await offered('kv get -mount=secret '), ['shop/', 'two words/', SPECIAL]);
    });

    it('works with a narrow token, and is silent where that is denied', async () => {
      const env = { VAULT_TOKEN: (await write('auth/token/create', { policies: ['shop'] })).auth.client_token };
      assert.deepEqual(await offered('kv get secret/shop/p', env), ['secret/shop/prod']);
      assert.deepEqual(await offered('kv get secret/', env), []);
    });

    if (product !== 'Coffer') return;

    it('obeys -namespace', async () => {
      await write('sys/namespaces/team');
      await write('team/sys/mounts/own', { type: 'kv' });
      assert.deepEqual(await offered('kv get -namespace=team '), ['own/']);
    });

    it('obeys -address, and is silent if the server hangs or is away', async () => {
      const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
      await once(silent, 'listening');
      const line = `kv get -address=http://127.0.0.1:${silent.address().port} `;
      try {
        assert.deepEqual(await offered(line, { VAULT_CLIENT_TIMEOUT: '1h' }), []);
      } finally {
        silent.close();
      }
      assert.deepEqual(await offered(line), []);
      assert.deepEqual(await offered('kv get -address=$UNEXPANDED '), []);
    });
  });
