/** `releases.json`, and the rule that a released version never names a different product. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { changedFiles } from '../git.mjs';
import { versionOf } from './version.mjs';

/** @typedef {{version: string, commit: string, format: number}} Release */

const SHIPPED =
  /^(?:(?:apps|libs|helm|deploy|tools\/release)\/|Dockerfile$|package(?:-lock)?\.json$|tsconfig\.base\.json$)/;
const TESTS_AND_DOCS = /^libs\/testing\/|\/testdata\/|\.(?:spec|fixture)\.tsx?$|\.md$/;

/** @param {string} root @returns {Release[]} oldest first */
export const readReleases = (root) => JSON.parse(readFileSync(join(root, 'releases.json'), 'utf8'));

/** @param {string} root @throws if the checkout has a released version, but not that release's product */
export function checkVersionNotReused(root) {
  const version = versionOf(root);
  const release = readReleases(root).findLast((listed) => listed.version === version);
  if (!release) return;
  const changed = changedFiles(root, release.commit, '--no-renames').filter(
    (file) => SHIPPED.test(file) && !TESTS_AND_DOCS.test(file),
  );
  if (changed.length > 0)
    throw new Error(
      `the product has changed since release ${version} (${changed.slice(0, 5).join(', ')}): ` +
        'raise the version with "npm run release:prepare -- VERSION --version-only"',
    );
}
