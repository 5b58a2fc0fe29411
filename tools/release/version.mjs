/** The version: its source, and its copies in files that cannot import it. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCE = 'libs/base/kernel/src/product-version.ts';
const IN_SOURCE = /(?<=COFFER_VERSION = ')[^']+/g;

/** @type {[files: string, version: RegExp][]} */
const PLACES = [
  [SOURCE, IN_SOURCE],
  ['package{,-lock}.json', /(?<="name": "coffer",\s+"version": ")[^"]+/g],
  ['helm/Chart.yaml', /(?<=^(?:version|appVersion): ).+/gm],
  ['helm/values.yaml', /(?<=^ {4}tag: )\d\S+/gm],
  // Image tags, package names and the reported version.
  ['{Dockerfile,README.md,{deploy,docs}/**/*.{md,yaml}}', /(?<=\bcoffer[:._-])\d+\.\d+\.\d+/g],
];
/** These name earlier releases. */
const EXCLUDED = ['docs/operations/upgrades.md', 'docs/internals/**'];

/** @param {string} root @returns {{file: string, text: string, pattern: RegExp}[]} */
const placesIn = (root) =>
  PLACES.flatMap(([files, pattern]) =>
    globSync(files, { cwd: root, exclude: EXCLUDED }).map((file) => ({
      file,
      text: readFileSync(join(root, file), 'utf8'),
      pattern,
    })),
  );

/** @param {string} root @returns {string} */
export const versionOf = (root) => readFileSync(join(root, SOURCE), 'utf8').match(IN_SOURCE)[0];

/** @param {string} root @returns {string[]} the files that name another version than the source */
export function outdatedCopies(root) {
  const version = versionOf(root);
  return placesIn(root)
    .filter(({ text, pattern }) => text.replace(pattern, version) !== text)
    .map(({ file }) => file);
}

/** @param {string} root @param {string} version */
export function setVersion(root, version) {
  for (const { file, text, pattern } of placesIn(root)) {
    const changed = text.replace(pattern, version);
    if (changed !== text) writeFileSync(join(root, file), changed);
  }
}
