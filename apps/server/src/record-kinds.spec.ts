/* Every stored record has a declaration. `TestServer.stop` checks the same of whatever other specs have stored. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { recordKindOf } from '@coffer/sdk';
import { PluginRegistry } from '@coffer/sdk-nest';
import { eventually } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';
import { undeclaredRecords } from './undeclared-records.fixture.ts';

const root = join(import.meta.dirname, '../../..');
const FROZEN = join(root, 'e2e/storage/releases/testdata/e77f0f4c');
const COLLECTION = /\b(?:collection|singleton|endingRecords)(?:<[^(]*>)?\(\s*'([^']+)'/g;
const SPECS = ['**/*.spec.ts', '**/*.fixture.ts'];

const server = await TestServer.start();
afterAll(() => server.stop());

it.each(globSync('{auth,secrets}/*', { cwd: join(root, 'libs/plugins') }))(
  '%s declares each of its collections',
  async (folder) => {
    const [group = '', name = ''] = folder.split('/');
    const engine = await server.application.get(PluginRegistry).engine(group === 'auth' ? 'auth' : 'secret', name);
    const kinds = (engine?.forOptions?.({ version: '2' }) ?? engine)?.records ?? {};
    const cwd = join(root, 'libs/plugins', folder, 'src');
    const sources = globSync('**/*.ts', { cwd, exclude: SPECS }).map((file) => readFileSync(join(cwd, file), 'utf8'));
    const prefixes = sources.flatMap((text) => [...text.matchAll(COLLECTION)].map(([, prefix = '']) => prefix));
    expect(Object.keys(kinds)).not.toEqual([]);
    expect(prefixes.filter((prefix) => !recordKindOf(kinds, prefix))).toEqual([]);
  },
);

it('finds a record without a declaration, in the core and in a mount', async () => {
  const { transactor, router } = server.node.services() ?? assert.fail('it is sealed');
  await server.write('sys/mounts/transit', { type: 'transit' });
  const { accessor } = (await server.must({ path: 'sys/mounts/transit' })).data;
  const mount = router.byAccessor(String(accessor)) ?? assert.fail('it is not mounted');
  const keys = ['core/novelty/a', `${mount.storagePrefix}novelty/b`];
  await transactor.run((tx) => keys.forEach((key) => tx.put(key, Uint8Array.of(1))));
  expect(await undeclaredRecords(server.application)).toEqual(['core/novelty/a', 'transit: novelty/b']);
  await transactor.run((tx) => keys.forEach((key) => tx.delete(key)));
});

it('declares all that the previous release has stored', async () => {
  const { keys } = JSON.parse(readFileSync(`${FROZEN}.json`, 'utf8')) as { keys: string[] };
  await server.must({ method: 'POST', path: 'sys/storage/raft/snapshot-force', body: readFileSync(`${FROZEN}.snap`) });
  for (const key of keys) await server.write('sys/unseal', { key });
  await eventually('the node is unsealed', () => server.node.services() !== undefined);
  expect(await undeclaredRecords(server.application)).toEqual([]);
});
