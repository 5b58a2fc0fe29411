/**
 * Prints each cycle of run-time imports among the files of a package; the exit code is then 1. Nx rejects cycles between packages.
 * Imports of types do not count: with `verbatimModuleSyntax` they are the only ones that the compiler removes.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = join(import.meta.dirname, '../..');
const RUN_TIME_IMPORT = /^(?:import|export) (?!type )(?:[^;']*? from )?'(\.[^']+\.tsx?)'/gm;

const importsOf = (file) =>
  [...readFileSync(join(root, file), 'utf8').matchAll(RUN_TIME_IMPORT)].map(([, path]) => join(dirname(file), path));

const visited = new Set();

/** @param {string[]} importers the chain of files that led here */
function visit(file, importers) {
  if (importers.includes(file)) {
    console.error(`import cycle: ${[...importers.slice(importers.indexOf(file)), file].join(' -> ')}`);
    process.exitCode = 1;
  }
  if (visited.has(file)) return;
  visited.add(file);
  for (const imported of importsOf(file)) visit(imported, [...importers, file]);
}

const sources = globSync('{apps,libs}/**/src/**/*.{ts,tsx}', { cwd: root, exclude: ['**/node_modules', '**/dist'] });
for (const file of sources) visit(file, []);
