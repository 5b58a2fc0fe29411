/** The import of a real Vault's snapshot. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { vault } from '../../../vault/programs.mjs';
import { createMany } from '../data.mjs';
import { Server, promptly } from '../server.mjs';
import { NOT_IN_VAULT, smallSecret } from './fixtures.mjs';

const SNAPSHOT = 'sys/storage/raft/snapshot';

/** Fills a Vault with secrets and as many tokens. @returns its snapshot, its unseal key, and the last of each */
async function vaultSnapshot(data) {
  assert.ok(existsSync(vault), 'the import needs Vault, which "npm test -- setup/vault" installs');
  const source = await Server.start(vault, data, {});
  await source.once(smallSecret);
  const created = await createMany(data.size(2000), async (index) => {
    const path = `kv/data/team-${index % 100}/${index}`;
    const secret = data.secret(index, 3);
    await source.write(path, { data: secret });
    const { auth } = await source.json('POST', 'auth/token/create-orphan', { policies: ['default'], ttl: '72h' });
    return { path, secret, token: auth.client_token };
  });
  // The source's audit file is outside the folders that the target allows.
  await source.json('DELETE', 'sys/audit/file');
  const snapshot = await source.bytes('GET', SNAPSHOT);
  await source.stop();
  return { snapshot, key: source.cluster.key, last: created.at(-1) };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'import-2000-secrets-and-tokens',
    runs: 1,
    hasOwnServer: true,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server, data) {
      const { snapshot, key, last } = await vaultSnapshot(data);
      const files = [`-keys-file=${server.writeFile('vault.keys', key)}`, server.writeFile('vault.snap', snapshot)];
      const emptyStore = await server.bytes('GET', SNAPSHOT);
      const isEmpty = async () => !('kv/' in (await server.read('sys/mounts')));
      return {
        async before() {
          if (await isEmpty()) return;
          await server.bytes('POST', SNAPSHOT, emptyStore);
          await promptly('an empty store', isEmpty);
          await server.untilWritable();
        },
        async run() {
          await server.command(['operator', 'import', '-yes', ...files], { VAULT_TOKEN: server.cluster.token });
          assert.deepEqual((await server.read(last.path)).data, last.secret);
          assert.deepEqual((await server.read('auth/token/lookup-self', { token: last.token })).policies, ['default']);
        },
      };
    },
  },
];
