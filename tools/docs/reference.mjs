/**
 * `npm run docs:reference`: writes the API, CLI, settings and conditions references from the code. With `--check` it
 * writes nothing, and fails if a page differs. Needs the bundled program, and Node's `--conditions=@coffer/source`.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { CONDITION_TYPES } from '../../apps/server/src/condition-types.ts';
import { apiPages } from './reference/api.mjs';
import { cliPage } from './reference/cli.mjs';
import { conditionsPage } from './reference/conditions.mjs';
import { settingsPage } from './reference/settings.mjs';

const { values } = parseArgs({ options: { check: { type: 'boolean' } } });
const folder = join(import.meta.dirname, '../../docs/reference');

const pages = new Map([
  ['cli.md', cliPage()],
  ['conditions.md', conditionsPage(CONDITION_TYPES)],
  ['settings.md', settingsPage()],
  ...(await apiPages()).map(([file, text]) => [`api/${file}`, text]),
]);
const written = (name) => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : undefined);
const names = new Set([...pages.keys(), ...globSync('api/*.md', { cwd: folder })]);
const outdated = [...names].filter((name) => written(name) !== pages.get(name));

if (values.check) {
  for (const name of outdated) console.error(`docs/reference/${name} is out of date: run "npm run docs:reference"`);
  process.exitCode = outdated.length > 0 ? 1 : 0;
} else {
  mkdirSync(join(folder, 'api'), { recursive: true });
  for (const name of outdated) {
    if (pages.has(name)) writeFileSync(join(folder, name), pages.get(name));
    else rmSync(join(folder, name));
  }
  console.log(`Updated ${outdated.length} of ${names.size} pages in docs/reference.`);
}
