/**
 * What loads specs and the code that they test, in the place of `jest-runtime`: Node's own loader, so that each worker loads a package
 * once, not once for each of five hundred files, and the code runs as it does in production. Jest does all else: it finds, transforms,
 * times, judges and reports. Modules therefore live as long as the worker, fixtures aside, and cannot be mocked.
 *
 * See `jest.config.mjs`, and `jest-runner` for what it calls here.
 */
import { createRequire, enableCompileCache, registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { readSource } from '../planted/plant.mjs';
import { cachedResolve } from './resolve-cache.mjs';
import { renewGlobals } from './globals.mjs';
import { sourceMaps } from './stacks.mjs';

const require = createRequire(import.meta.url);
const GLOBALS = new URL('globals.mjs', import.meta.url).href;
const isSource = (url) => url.startsWith('file:') && /\.ts(\?|$)/.test(url) && !url.includes('/node_modules/');

/** That of the file of specs whose turn it is: it transforms what is loaded. */
let current;
let turn = 0;

enableCompileCache(fileURLToPath(new URL('../../../node_modules/.cache/specs', import.meta.url)));
registerHooks({
  resolve(specifier, context, next) {
    if (specifier === '@jest/globals') return { url: GLOBALS, shortCircuit: true };
    const conditions = [...context.conditions, '@coffer/source'];
    const found = cachedResolve(specifier, { ...context, conditions }, next);
    // A fixture may start a server as it is loaded, or have hooks.
    return found.url.endsWith('.fixture.ts') ? { ...found, url: `${found.url}?${turn}` } : found;
  },
  load(url, context, next) {
    return isSource(url)
      ? { format: 'module', source: current.transform(url), shortCircuit: true }
      : next(url, context);
  },
});

class Runtime {
  #environment;
  #transformer;
  #coverage;

  constructor(_config, environment, _resolver, transformer, _files, coverage) {
    this.#environment = environment;
    this.#transformer = transformer;
    this.#coverage = coverage;
    current = this;
    turn++;
  }

  transform(url) {
    const file = fileURLToPath(url);
    const options = { supportsDynamicImport: true, supportsStaticESM: true, supportsTopLevelAwait: true };
    const { code, sourceMapPath } = this.#transformer.transform(
      file,
      { ...options, ...this.#coverage },
      readSource(file),
    );
    if (sourceMapPath) sourceMaps.set(url, sourceMapPath);
    return code;
  }

  unstable_shouldLoadAsEsm() {
    return true;
  }

  unstable_importModule(file) {
    return import(pathToFileURL(file).href);
  }

  requireModule(file) {
    return require(file);
  }

  /** Jest's own part that runs the tests: anew for each file, since it holds the tests. */
  requireInternalModule(file) {
    delete require.cache[file];
    return require(file);
  }

  setGlobalsForRuntime(globals) {
    renewGlobals(globals, this.#environment.moduleMocker);
  }

  getSourceMaps() {
    return new Map();
  }

  /** What ran since the last file of specs: Jest adds it up. */
  getAllCoverageInfoCopy() {
    const files = Object.entries(globalThis.__coverage__ ?? {});
    const ran = files.filter(([, { s }]) => Object.values(s).some((count) => count > 0));
    const copy = structuredClone(Object.fromEntries(ran));
    for (const [, { s, f, b }] of ran) {
      for (const counts of [s, f, ...Object.values(b)]) for (const key of Object.keys(counts)) counts[key] = 0;
    }
    return copy;
  }

  enterTestCode() {}

  leaveTestCode() {}

  teardown() {
    this.#environment.moduleMocker.restoreAllMocks();
  }
}

// Jest requires this module, and expects the class.
export { Runtime as 'module.exports' };
