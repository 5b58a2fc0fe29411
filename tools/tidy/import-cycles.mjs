/**
 * Prints each cycle of run-time imports among the files of a checkout, by default this one; the exit code is then 1. Nx rejects cycles
 * between packages. `import type` does not count, but `import { type T }` does: with `verbatimModuleSyntax`, it still loads the file.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sourceFiles } from '../test/source-files.mjs';

const [root = join(import.meta.dirname, '../..')] = process.argv.slice(2);
/** A static import or re-export of a relative path, as Prettier formats it. */
const RUN_TIME_IMPORT = /^(?:import|export) (?!type )(?:[\w$,* ]*(?:\{[^}]*\})? from )?'(\.[^']+)'/gm;

const importsOf = (file) =>
  [...readFileSync(join(root, file), 'utf8').matchAll(RUN_TIME_IMPORT)].map(([, path]) => join(dirname(file), path));

const unvisited = new Set(sourceFiles(root).filter((file) => /\.(mjs|tsx?)$/.test(file)));

/** @param {string} file @param {string[]} importers the chain of files that led here */
function visit(file, importers) {
  if (importers.includes(file)) {
    console.error(`import cycle: ${[...importers.slice(importers.indexOf(file)), file].join(' -> ')}`);
    process.exitCode = 1;
  }
  if (!unvisited.delete(file)) return;
  for (const imported of importsOf(file)) visit(imported, [...importers, file]);
}

for (const file of unvisited) visit(file, []);
