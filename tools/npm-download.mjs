/** Downloads packages that `npm ci` does not install. Imports no package, and runs on Node 20. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';

/** npm passes its flags to scripts. These would make a nested npm act on the global prefix, or skip the build tools. */
const INHERITED =
  /^(npm_config_(global|location|prefix|omit|only|production|dry_run|json|pack_destination|allow_scripts)|_PACOTE_NO_PREPARE_)$/i;

/** @returns {NodeJS.ProcessEnv} for an npm that an npm script starts */
export const nestedEnvironment = () =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !INHERITED.test(name)));

/**
 * Downloads a package from npm's registry, and checks its hash before unpacking it.
 *
 * @param {string} specifier `name@version`
 * @param {{root: string, scratch: string, integrity: string | undefined, files?: string[]}} options `files`: unpacks only these
 * @returns {string} its directory, below `scratch`
 */
export function downloadPackage(specifier, { root, scratch, integrity, files = [] }) {
  const cwd = fs.mkdtempSync(join(scratch, 'download-'));
  const pack = ['pack', '--prefer-offline', '--loglevel=error', `--pack-destination=${cwd}`, specifier];
  execFileSync('npm', pack, { cwd: root, env: nestedEnvironment(), stdio: ['ignore', 'ignore', 2] });
  const [archive] = fs.readdirSync(cwd);
  const bytes = fs.readFileSync(join(cwd, archive));
  const actual = `sha512-${createHash('sha512').update(bytes).digest('base64')}`;
  if (!integrity) console.error(`warning: ${specifier} has no pinned hash`);
  else if (actual !== integrity) throw new Error(`${specifier}: expected the hash ${integrity}, got ${actual}`);
  execFileSync('tar', ['--no-same-owner', '-xzf', archive, ...files.map((file) => `package/${file}`)], { cwd });
  return join(cwd, 'package');
}

/**
 * Downloads a package of another platform, with the version and hash of the lock file.
 *
 * @param {string} specifier `name@range`
 * @param {{root: string, scratch: string}} options
 * @returns {string} its directory, below `scratch`
 */
export function downloadLockedPackage(specifier, { root, scratch }) {
  const name = specifier.slice(0, specifier.lastIndexOf('@'));
  const { packages } = JSON.parse(fs.readFileSync(join(root, 'package-lock.json'), 'utf8'));
  const { version, integrity } = packages[`node_modules/${name}`] ?? {};
  if (!integrity) throw new Error(`${name}: package-lock.json has no hash for it`);
  return downloadPackage(`${name}@${version}`, { root, scratch, integrity });
}
