/** The files in testdata. Each name has a data directory, a snapshot of the same state, and a description. */
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {object} Description
 * @property {number} format of the data
 * @property {boolean} [hasLegacyPolicies] whether 0.6.0 recorded that it served the data with `compatibility = "0.3"`
 * @property {string[]} keys unseal keys
 * @property {string} token the root token
 * @property {Record<string, object>} reads the release's responses, by path
 * @property {Record<string, any>} records what `store` of each kind of record returned
 */

const folder = join(import.meta.dirname, 'testdata');

export const frozenNames = () =>
  readdirSync(folder)
    .filter((file) => file.endsWith('.json'))
    .map((file) => file.slice(0, -'.json'.length));

/** @param {string} name @returns {Description} */
export const descriptionOf = (name) => JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));

/** @param {string} name */
export const snapshotOf = (name) => readFileSync(join(folder, `${name}.snap`));

/** Fills the empty data directory of a node called `node-1`. @param {string} name @param {string} directory */
export function extractDirectory(name, directory) {
  execFileSync('tar', ['-xzf', join(folder, `${name}.tar.gz`), '--no-same-owner', '-C', directory]);
}

/** @param {string} name @param {{directory: string, snapshot: Buffer, description: Description}} data */
export function freeze(name, { directory, snapshot, description }) {
  const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name'];
  execFileSync('tar', ['-czf', join(folder, `${name}.tar.gz`), ...anonymous, '-C', directory, '.']);
  writeFileSync(join(folder, `${name}.snap`), snapshot);
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify(description, null, 1)}\n`);
}
