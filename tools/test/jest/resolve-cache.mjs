/** A whole server has 15,000 imports, and Node searches the file system again for each of them. */

const resolved = new Map();

/**
 * A `resolve` hook that resolves a specifier once for each directory, and a package of the workspace only once.
 *
 * @type {import('node:module').ResolveHookSync}
 */
export function cachedResolve(specifier, context, next) {
  const { parentURL = '', conditions } = context;
  const base = specifier.startsWith('@coffer/') ? '' : parentURL.slice(0, parentURL.lastIndexOf('/'));
  const key = `${conditions.join()} ${base} ${specifier}`;
  if (!resolved.has(key)) {
    const { url, format } = next(specifier, context);
    resolved.set(key, { url, format, shortCircuit: true });
  }
  return resolved.get(key);
}
