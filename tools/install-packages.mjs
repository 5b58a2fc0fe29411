/** Installs the checkout's packages. Imports none of them, and runs on the machine's Node, which may be version 20. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { provideNode } from './node-runtime.mjs';
import { nestedEnvironment } from './npm-download.mjs';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));
export const ownNode = join(root, 'node_modules/node/bin/node');

/** Runs a step in the checkout, and exits if it fails. Standard output is left to the caller, such as `npm pack`. */
export function step(title, command, args) {
  console.error(`${title} …`);
  const env = nestedEnvironment();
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
  // npm writes this last, so an interrupted install lacks it.
  const isFinished = existsSync(join(root, 'node_modules/.package-lock.json'));
  if (!isLinked || !isFinished || (known !== undefined && known !== lock)) {
    const flags = [
      '--include=dev',
      '--ignore-scripts',
      '--prefer-offline',
      '--no-audit',
      '--no-fund',
      '--loglevel=error',
    ];
    step('Installing packages (about a minute)', 'npm', ['ci', ...flags]);
  }
  if (known !== lock) writeFileSync(stamp, lock);
  installNode();
}

/** Provides `ownNode`, and exits if that fails. */
export function installNode() {
  try {
    provideNode(root);
  } catch (error) {
    console.error(`Installing Node failed: ${error.message}`);
    process.exit(1);
  }
}
