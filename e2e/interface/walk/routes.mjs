/** The route table of the web UI, read from its source. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../harness/program.mjs';

function routesIn(file) {
  const source = readFileSync(join(root, file), 'utf8');
  const count = source.split('createRoute(').length - 1;
  if (count === 0) return [];
  const routes = [...source.matchAll(/\bpath: '(\/[^']*)'/g)].map(([, route]) => route);
  assert.equal(routes.length, count, `${file} has a route whose path is no plain string`);
  return routes;
}

/** Such as `/audit`, or `/secret/$` for all that is below `/secret/`. */
export const ROUTES = globSync('apps/ui/src/**/*.{ts,tsx}', { cwd: root }).flatMap(routesIn);
assert.ok(ROUTES.length > 5, 'the route table was not found');

/** @param {string} at an address below `/ui/` @returns undefined if no route serves it */
export function routeOf(at) {
  const path = `/${at}`.replace(/[?#].*/, '');
  return ROUTES.find((route) => (route.endsWith('$') ? path.startsWith(route.slice(0, -1)) : path === route));
}
