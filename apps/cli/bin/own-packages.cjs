/**
 * Loaded before the program, in each of its threads: packages come from this checkout alone.
 *
 * Node looks for a package in the `node_modules` of every parent folder, and in the home folder. Libraries try optional packages
 * that are not installed: another user of the machine could put one there, above the checkout, and have it run as the server.
 */
const { existsSync } = require('node:fs');
const { isBuiltin, registerHooks } = require('node:module');
const { dirname, isAbsolute, join, resolve } = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');

const root = resolve(__dirname, '../../..');
const rootUrl = pathToFileURL(join(root, '/')).href;
const bundleUrl = `${rootUrl}apps/cli/dist/bundle/`;

/** What is no path, no address and no module of Node's own: Node searches for it. */
const isSearched = (specifier) =>
  !isBuiltin(specifier) && !isAbsolute(specifier) && !/^(\.{0,2}(\/|$)|(file|data|node):)/.test(specifier);

/** Whether a folder between the one that asks and the root has the package. What lies above is not even looked at. */
function isInstalled(specifier, parentUrl) {
  const [name] = /^(@[^/]*\/)?[^/]*/.exec(specifier);
  for (let folder = dirname(fileURLToPath(parentUrl)); ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'node_modules', name))) return true;
    if (folder === root) return false;
  }
}

/** As Node's own: libraries tell by the code that an optional package is not there. */
function missing(specifier, { conditions, parentURL }) {
  const code = conditions?.includes('import') ? 'ERR_MODULE_NOT_FOUND' : 'MODULE_NOT_FOUND';
  return Object.assign(new Error(`Cannot find package '${specifier}' in ${root}, imported from ${parentURL}`), {
    code,
  });
}

registerHooks({
  resolve(specifier, context, next) {
    // Files of the bundle lie side by side. Node would look at each of a hundred, and for links on the way there.
    if (specifier.startsWith('./') && context.parentURL?.startsWith(bundleUrl))
      return { url: bundleUrl + specifier.slice(2), format: 'module', shortCircuit: true };
    if (!context.parentURL?.startsWith(rootUrl) || !isSearched(specifier)) return next(specifier, context);
    // `#name` is a package's word for one of its files, or for another package.
    if (!specifier.startsWith('#') && !isInstalled(specifier, context.parentURL)) throw missing(specifier, context);
    const found = next(specifier, context);
    // `require` goes on above where an installed package lacks the file.
    if (!found.url.startsWith(rootUrl) && !isBuiltin(found.url)) throw missing(specifier, context);
    return found;
  },
});
