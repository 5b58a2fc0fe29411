/**
 * Plants the faults that COFFER_PLANTED names, separated by commas, as their modules are loaded. Jest's runtime calls
 * `readSource`; other tests need `--import` of this file. The bundled program is not affected.
 */
import { readFileSync, writeSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import jestConfig from '../../../jest.config.mjs';
import { applyFault, readFaults } from './faults.mjs';

const root = join(import.meta.dirname, '../../..');
const names = process.env.COFFER_PLANTED;
const faultsByFile = Map.groupBy(names ? readFaults(names.split(',')) : [], ({ file }) => join(root, file));

/** @param {string} file an absolute path @returns {string} its text, with its faults */
export function readSource(file) {
  const faults = faultsByFile.get(file) ?? [];
  const source = faults.reduce(applyFault, readFileSync(file, 'utf8'));
  // A fault that does not compile must not count as loaded.
  if (faults.length > 0) compile(source, file);
  for (const { name } of faults) writeSync(2, `planted: ${name}\n`);
  return source;
}

/** @param {string} source @param {string} file @returns {string} what replaces its module in `dist` */
function compile(source, file) {
  const [[, options]] = Object.values(jestConfig.transform);
  const jsc = { ...options.jsc, rewriteRelativeImportExtensions: true };
  const swc = createRequire(import.meta.url)('@swc/core');
  return swc.transformSync(source, { ...options, jsc, filename: file }).code;
}

for (const file of faultsByFile.keys()) {
  const built = pathToFileURL(file.replace(/^(.*)\/src\/(.*)\.ts$/, '$1/dist/$2.js')).href;
  registerHooks({
    load: (url, context, next) =>
      url === built
        ? { format: 'module', source: compile(readSource(file), file), shortCircuit: true }
        : next(url, context),
  });
}
