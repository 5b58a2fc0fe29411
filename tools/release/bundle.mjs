/** Builds the parts of a release that are the same on every platform. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @param {string} scratch an empty folder: programs may be running from the checkout's own bundle
 * @returns {{bundle: string, docs: string, metafile: object}} two folders, and esbuild's description of the bundle
 */
export function buildParts(root, scratch) {
  const [meta, bundle, docs] = ['bundle.json', 'bundle', 'docs'].map((name) => join(scratch, name));
  const run = (args, env) =>
    execFileSync(join(root, 'node_modules/node/bin/node'), args, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: 'inherit',
    });
  run(['apps/cli/build.mjs'], { METAFILE: meta, BUNDLE_FOLDER: bundle });
  run(['tools/docs/site.mjs', docs]);
  const metafile = JSON.parse(readFileSync(meta, 'utf8'));
  // The web UI and the manual's search have bundles of their own.
  const ofUi = JSON.parse(readFileSync(join(root, 'apps/ui/dist/site.inputs.json'), 'utf8'));
  for (const path of [...ofUi, 'node_modules/minisearch/']) metafile.inputs[path] ??= {};
  return { bundle, docs, metafile };
}
