/** `kv set-expiry` and `kv expiring` with ordinary policies, against Coffer and against Vault. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { environment, skipWithout, startVault, vault } from './programs.mjs';

for (const [product, start] of Object.entries({ Coffer: startDevServer, Vault: startVault }))
  describe(`expiry dates in ${product}`, { skip: skipWithout(vault) }, () => {
    let server;
    // The CLI blocks this process for longer than a connection may be idle.
    const ask = (method, path, body) => must(server, method, path, body, { headers: { Connection: 'close' } });
    const write = (path, body) => ask('POST', path, body);
    const custom = async (name) => (await ask('GET', `secret/metadata/${name}`)).data.custom_metadata ?? {};
    const kv = (token, ...args) =>
      spawnSync(coffer, ['kv', ...args], {
        env: environment({ VAULT_ADDR: server.url, VAULT_TOKEN: token }),
        encoding: 'utf8',
      });
    async function tokenWith(rules) {
      const path = Object.fromEntries(Object.entries(rules).map(([name, capabilities]) => [name, { capabilities }]));
      await write('sys/policies/acl/narrow', { policy: JSON.stringify({ path }) });
      return (await write('auth/token/create', { policies: ['narrow'] })).auth.client_token;
    }

    before(async () => {
      server = await start();
      const dates = {
        'a/old': '2001-01-01',
        'a/b/far': '2999-01-01',
        odd: 'spring',
        'hidden/x': '2001-01-01',
        closed: '2001-01-01',
      };
      for (const [name, date] of Object.entries(dates))
        await write(`secret/metadata/list/${name}`, { custom_metadata: { expires_at: date } });
    });
    after(() => server?.stop());

    for (const [capabilities, others] of [
      [['patch'], { owner: 'ann' }],
      [['read', 'update'], { owner: 'ann' }],
      [['read', 'update'], {}],
    ])
      it(`are set and cleared with ${capabilities.join(' and ')}, and keep ${JSON.stringify(others)}`, async () => {
        await write('secret/metadata/app', { custom_metadata: others, max_versions: 3 });
        const token = await tokenWith({ 'secret/metadata/app': capabilities });
        const { stdout, stderr } = kv(token, 'set-expiry', 'secret/app', '2999-01-31');
        assert.equal(stdout + stderr, 'Success! secret/app expires at 2999-01-31\n');
        assert.deepEqual(await custom('app'), { ...others, expires_at: '2999-01-31' });
        assert.equal(kv(token, 'set-expiry', '-mount=secret', 'app', 'never').status, 0);
        assert.deepEqual(await custom('app'), others);
      });

    it('are not set on a missing secret, nor over metadata that cannot be read', async () => {
      assert.match(kv(server.token, 'set-expiry', 'secret/typo', '1d').stderr, /No value found/);
      const token = await tokenWith({ 'secret/metadata/*': ['update'] });
      assert.match(kv(token, 'set-expiry', 'secret/list/odd', '1d').stderr, /permission denied/);
    });

    it('are listed with all that is unknown', async () => {
      const token = await tokenWith({
        'secret/metadata/*': ['list', 'read'],
        'secret/metadata/list/hidden*': ['deny'],
        'secret/metadata/list/closed': ['deny'],
      });
      const { status, stdout } = kv(token, 'expiring', '-format=json');
      assert.deepEqual(JSON.parse(stdout), {
        checked: ['secret/'],
        secrets: [{ path: 'secret/list/a/old', expires_at: '2001-01-01T00:00:00.000Z', expired: true }],
        unknown: [
          { path: 'secret/list/closed', reason: 'permission denied' },
          { path: 'secret/list/hidden/', reason: 'permission denied' },
          { path: 'secret/list/odd', reason: 'unreadable date "spring"' },
        ],
      });
      assert.equal(status, 2);
    });

    it('are listed for a token that has one folder', async () => {
      await write('secret/metadata/team/soon', { max_versions: 1 });
      const token = await tokenWith({ 'secret/metadata/team/*': ['list', 'read', 'patch'] });
      kv(token, 'set-expiry', 'secret/team/soon', '60h');
      assert.match(kv(token, 'expiring', 'secret/team').stdout, / 2 +secret\/team\/soon\n$/);
      const { status, stdout } = kv(token, 'expiring', '-within=1d', 'secret/team/soon');
      assert.deepEqual([status, stdout], [0, 'No secret in secret/team/soon expires within 1d.\n']);
      assert.match(kv(token, 'expiring', '-mount=secret').stdout, /unknown .* secret\/ \(permission denied\)/);
      assert.match(kv(token, 'expiring', 'secret/team/typo').stdout, /unknown .*\(not found\)/);
    });
  });
