/** Installs the checkout's packages. Imports none of them, and runs on the machine's Node, which may be version 20. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));
export const ownNode = join(root, 'node_modules/node/bin/node');

/** npm passes its flags to scripts. These would make a nested npm act on the global prefix, or skip the build tools. */
const INHERITED = /^(npm_config_(global|location|prefix|omit|only|production|dry_run|json)|_PACOTE_NO_PREPARE_)$/i;

/** Runs a step in the checkout, and exits if it fails. Standard output is left to the caller, such as `npm pack`. */
export function step(title, command, args) {
  console.error(`${title} …`);
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !INHERITED.test(name)));
  const { status, error } = spawnSync(command, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  if (status === 0) return;
  console.error(`${title} failed: ${error?.message ?? `exit code ${status}; see the output above`}`);
  process.exit(1);
}

/** Runs `npm ci`, unless the packages of the lock file are installed. */
export function installPackages() {
  const lock = createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .digest('hex');
  const stamp = join(root, 'node_modules/.coffer-lock');
  const known = existsSync(stamp) ? readFileSync(stamp, 'utf8') : undefined;
  // The link of a package that has moved is broken.
  const isLinked = existsSync(join(root, 'node_modules/@coffer/kernel/package.json'));
  if (!existsSync(ownNode) || !isLinked || (known !== undefined && known !== lock)) {
    const flags = ['--include=dev', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
    step('Installing packages (about a minute)', 'npm', ['ci', ...flags]);
  }
  if (known !== lock) writeFileSync(stamp, lock);
}
