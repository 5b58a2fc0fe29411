import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './program.mjs';

/**
 * Runs a script once, in a directory of node_modules/.cache. It builds in place, because programs may get the absolute
 * path of their loader.
 *
 * @param {string} name
 * @param {string} script
 * @param {...string} args
 * @returns {string} the directory
 */
export function cached(name, script, ...args) {
  const folder = join(root, 'node_modules/.cache', name);
  if (existsSync(join(folder, 'complete'))) return folder;
  if (process.arch !== 'x64') throw new Error(`${name} needs an x64 machine`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  execFileSync('sh', ['-ec', script, 'sh', ...args], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  writeFileSync(join(folder, 'complete'), '');
  return folder;
}
