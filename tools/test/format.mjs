/** `format.mjs [--since-release | FILE…]` has Prettier check all files, those changed since the release, or these. */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { changedFiles } from '../git.mjs';
import { root } from '../install-packages.mjs';
import { readReleases } from '../release/release-list.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'since-release': { type: 'boolean' } },
});

/** @returns {string[]} */
function filesToCheck() {
  if (!values['since-release']) return positionals.length > 0 ? positionals : ['.'];
  // Prettier needs at least one file.
  return ['package.json', ...changedFiles(root, readReleases(root).at(-1).commit, '--diff-filter=d')];
}

// Syntax trees are large and short-lived: with room for them, less garbage is collected.
const room = ['--min-semi-space-size=64', '--max-semi-space-size=64'];
const args = [...room, 'node_modules/prettier/bin/prettier.cjs', '--check', '--ignore-unknown', ...filesToCheck()];
process.exitCode = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' }).status ?? 1;
