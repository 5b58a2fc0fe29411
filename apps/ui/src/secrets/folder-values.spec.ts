import type { Values } from '@coffer/secret-files';
import { mergedSecrets, secretsBelow } from './folder-values.ts';
import type { FolderSource } from './folder-values.ts';

const sourceOf = (secrets: Readonly<Record<string, Values | undefined>>): FolderSource => ({
  list: (folder) => {
    const below = Object.keys(secrets).filter((path) => path.startsWith(folder));
    return Promise.resolve([...new Set(below.map((path) => path.slice(folder.length).replace(/\/.*/, '/')))]);
  },
  read: (path) => Promise.resolve(secrets[path]),
});

it('merges a folder in the order of its paths, and names what it leaves out', async () => {
  const source = sourceOf({
    'app/z': { A: 'z' },
    'app/db/main': { A: 'db', B: 1 },
    'app/gone': undefined,
    other: { C: 1 },
  });
  expect(await mergedSecrets(source, await secretsBelow(source, 'app/'))).toEqual({
    values: { A: 'z', B: 1 },
    warnings: [
      expect.stringContaining('app/gone is deleted'),
      expect.stringContaining('A differs in app/db/main and app/z'),
    ],
  });
});

it('does not mix environments', async () => {
  const source = sourceOf({ 'team/shop/dev/db': { A: 1 }, 'team/shop/prod/db': { A: 2 } });
  await expect(secretsBelow(source, 'team/')).rejects.toThrow('team/shop/ contains environments');
  expect(await secretsBelow(source, 'team/shop/dev/')).toEqual(['team/shop/dev/db']);
});
