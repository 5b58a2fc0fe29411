/** The export of the configuration, whose files are searched for secrets with the other outputs. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { REJECTED } from '../client.mjs';
import { ensure } from '../violation.mjs';

/** @param {import('../tenant.mjs').Tenant} tenant */
async function runExport(tenant) {
  const { world } = tenant;
  const folder = join(world.folder, world.newName('export'));
  const { code } = await tenant.command(`operator export ${folder}`);
  const texts = globSync('**/*.json', { cwd: folder }).map((file) => readFileSync(join(folder, file), 'utf8'));
  const text = texts.join('\n');
  world.outputs.push({ source: 'the export', text });
  if (code !== 0) return REJECTED;
  const users = tenant.all('person').filter(({ isDeleted }) => !isDeleted);
  const missing = users.filter(({ name }) => !text.includes(`auth/userpass/users/${name}"`));
  ensure(missing.length === 0, 'verdict', 'export', `it lacks ${missing.map(({ name }) => name).join(', ')}`);
}

/** @type {import('./index.mjs').Feature} */
export const exportFeature = {
  name: 'export',
  covers: [],
  actions: { export: { weight: 0.5, run: runExport } },
  async finish(tenant) {
    if (tenant.all('holder').length > 0) await runExport(tenant);
  },
};
