/** Packages in the bundle have no folder in a release, so their license files are collected in one text. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { manifestOf } from './packages.mjs';

/** @param {string} folder */
function sectionOf(folder) {
  const { name, version } = manifestOf(folder);
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|notice|copying)/i.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), 'utf8').trim());
  return `==== ${name} ${version}\n\n${texts.join('\n\n') || 'The package has no license file: see sbom.cdx.json.'}\n`;
}

/**
 * @param {string[]} folders of packages
 * @returns {string}
 */
export const licensesOf = (folders) => [...new Set(folders.map(sectionOf))].sort().join('\n');
