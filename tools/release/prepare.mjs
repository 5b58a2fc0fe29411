/**
 * The `prepare` script of the root package, on the machine's Node. It builds the npm package for `npm pack` and for an
 * install from a git URL, and only provides Node for `npm ci` and `npm install` in a checkout.
 */
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { installNode, installPackages, ownNode, root, step } from '../install-packages.mjs';

const { npm_command: command, npm_config_global_prefix: prefix, npm_package_name: name } = process.env;
const isGlobal = process.env.npm_config_global === 'true' || process.env.npm_config_location === 'global';
/** For a git URL, npm runs a second `npm install` in a temporary clone, and then packs the clone. */
const isInClone = process.env._PACOTE_NO_PREPARE_ !== undefined;

/**
 * The second npm inherits `--global`, and so replaces the package's folder with a link to the clone. The first npm
 * would unpack through that link, and then delete the clone.
 */
function undoGlobalLink() {
  const folder = join(prefix, 'lib/node_modules', name);
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() || realpathSync(folder) !== root) return;
  unlinkSync(folder);
  mkdirSync(folder);
}

if (isInClone || command === 'pack' || command === 'publish') {
  installPackages();
  step('Building the package', ownNode, ['tools/release/npm-package.mjs']);
  if (isInClone && isGlobal) undoGlobalLink();
} else if (
  isGlobal &&
  !process.env.npm_package_resolved?.startsWith('git') &&
  !existsSync(join(root, 'dist/package'))
) {
  // `npm install -g .` links to the checkout.
  installPackages();
  step('Building', ownNode, ['tools/build.mjs']);
} else if (!isGlobal) installNode();
