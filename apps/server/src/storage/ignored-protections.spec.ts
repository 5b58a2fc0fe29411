import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SEAL_CONFIG_KEY } from '@coffer/barrier';
import type { Reader } from '@coffer/storage';
import { loadSettings } from '../settings/load-settings.ts';
import { admitProtectionsOfDatabaseNode } from './ignored-protections.ts';
import { writeWhole } from './version-guard.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-protections-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function protectionsIn(text: string) {
  const path = join(folder, 'server.hcl');
  await writeWhole(path, `${text}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`);
  return loadSettings({ configPaths: [path] }, {}).ignoredProtections ?? [];
}

const databaseWith = (...keys: readonly string[]): Reader =>
  ({ get: (key: string) => Promise.resolve(keys.includes(key) ? new Uint8Array(1) : undefined) }) as Reader;

it('starts a node of a database with an ignored protection only if the database is initialized', async () => {
  const ignored = await protectionsIn('audit "file" {}');
  await expect(admitProtectionsOfDatabaseNode(ignored, databaseWith())).rejects.toThrow('the protection "audit"');
  await expect(admitProtectionsOfDatabaseNode(ignored, databaseWith(SEAL_CONFIG_KEY))).resolves.toBeUndefined();
  await expect(admitProtectionsOfDatabaseNode([], databaseWith())).resolves.toBeUndefined();
});

it('counts a misspelt protection of a seal, and no other option', async () => {
  const options = 'address = "https://127.0.0.1:1"\ntoken = "t"\nkey_name = "k"\nmount_path = "transit"';
  const ignored = await protectionsIn(`seal "transit" {\n${options}\ntls_server_nmae = "a"\ncolour = "red"\n}`);
  expect(ignored).toMatchObject([{ key: 'tls_server_nmae', reason: 'did you mean tls_server_name?' }]);
});
