import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { workspaceRoot } from './python-programs.ts';

/** Installs unless the folder is as wanted; another process may have done so meanwhile. */
const INSTALL = `folder=$1
shift
[ "$(cat "$folder/wanted" 2>/dev/null)" = "$*" ] && exit
rm -rf "$folder"
mkdir "$folder"
echo {} >"$folder/package.json"
npm install --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel=error "$@"
printf %s "$*" >"$folder/wanted"`;

/**
 * npm packages that are too large to be dependencies of the workspace, installed once and kept in the cache.
 *
 * @param name of their folder in the cache
 * @param packages each with its exact version
 * @returns a `require` that finds them
 * @throws Error with what `npm` said
 */
export function npmPackages(name: string, ...packages: readonly string[]): NodeJS.Require {
  const cache = join(workspaceRoot, 'node_modules/.cache');
  mkdirSync(cache, { recursive: true });
  const folder = join(cache, name);
  const install = [`${folder}.lock`, 'sh', '-ec', INSTALL, 'sh', folder, ...packages];
  const { status, stdout, stderr, error } = spawnSync('flock', install, { encoding: 'utf8' });
  if (error || status !== 0) throw new Error(`${name}: ${error?.message ?? ''}${stdout}${stderr}`);
  return createRequire(join(folder, 'package.json'));
}

/** Google's client, against which the Cloud Storage mock is checked. */
export const googleStoragePackages = (): NodeJS.Require => npmPackages('google-storage', '@google-cloud/storage@9.0.0');

/** The makers' clients and GitHub's API description, against which the mocks of sync destinations are checked. */
export const syncClientPackages = (): NodeJS.Require =>
  npmPackages(
    'sync-clients',
    '@azure/keyvault-secrets@4.12.0',
    '@google-cloud/secret-manager@8.0.0',
    '@octokit/openapi@24.0.0',
    'ajv@8.21.0',
  );
