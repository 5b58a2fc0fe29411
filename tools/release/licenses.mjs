/** Collects license files in one text: a release has neither the folders of bundled packages nor C sources. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { manifestOf } from './packages.mjs';

/** @param {string} name of a file @returns {boolean} */
export const isLicense = (name) =>
  /^(\w+[-_])*((un)?licen[cs]e|notice|copying|copyright)/i.test(name) && !/\.([cm]?[jt]s|json|map)$/.test(name);

/** @param {string} folder @returns {string[]} its own license texts, then those of the libraries that it vendors */
function textsIn(folder) {
  const entries = readdirSync(folder, { withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && isLicense(entry.name));
  const folders = entries.filter((entry) => entry.isDirectory() && entry.name !== 'node_modules');
  return [
    ...files.map(({ name }) => readFileSync(join(folder, name), 'utf8').trim()),
    ...folders.flatMap(({ name }) => textsIn(join(folder, name))),
  ];
}

/** @param {string} folder */
function sectionOf(folder) {
  const { name, version } = manifestOf(folder);
  const texts = [...new Set(textsIn(folder))];
  return `==== ${name} ${version}\n\n${texts.join('\n\n') || 'The package has no license file: see sbom.cdx.json.'}\n`;
}

/**
 * @param {string[]} folders of packages
 * @returns {string}
 */
export const licensesOf = (folders) => [...new Set(folders.map(sectionOf))].sort().join('\n');
