/**
 * Builds docs/ as a static site with Eleventy: `node tools/docs/site.mjs [FOLDER]`. The default folder is the one that a
 * node of this checkout serves at /ui/docs/. An unchanged site is not built again.
 */
import { cpSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { stateOf } from '../state-of.mjs';

const root = resolve(import.meta.dirname, '../..');
const out = resolve(process.argv[2] ?? join(root, 'apps/cli/dist/docs'));
const stamp = `${out}.stamp`;
const state = stateOf(root, ['docs/**/*.*', 'tools/docs/site.mjs', 'tools/docs/site/*', 'package-lock.json']);
if (existsSync(out) && existsSync(stamp) && readFileSync(stamp, 'utf8') === state) process.exit();

const { default: Eleventy } = await import('@11ty/eleventy');
const { build } = await import('esbuild');

for (const path of [stamp, out]) rmSync(path, { recursive: true, force: true });
process.chdir(root);
await new Eleventy('docs', out, { configPath: 'tools/docs/site/eleventy.config.mjs', quietMode: true }).write();
cpSync('docs/images', join(out, 'images'), { recursive: true });
await build({
  entryPoints: ['tools/docs/site/search.mjs', 'tools/docs/site/style.css'],
  outdir: out,
  bundle: true,
  minify: true,
  target: 'es2023',
});
for (const name of globSync('**/*.{html,js,css,json}', { cwd: out }))
  writeFileSync(join(out, `${name}.gz`), gzipSync(readFileSync(join(out, name))));
writeFileSync(stamp, state);
