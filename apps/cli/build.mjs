#!/usr/bin/env node
/**
 * Bundles the programs: the command line with the server that `coffer server` loads, and those of other apps (`coffer-operator` …),
 * which share its files. A start then reads a few files instead of a thousand, and compiles only what it uses. What has not changed since the
 * last time is left as it is.
 */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { build } from 'esbuild';
import { stateOf } from '../../tools/state-of.mjs';
import { bundleOptions, outdir, stamp } from './bundle-options.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const root = join(here, '../..');

const state = stateOf(root, [
  '{apps,libs}/**/src/**/*.{ts,tsx,css,svg}',
  '{apps,libs}/**/{package.json,*.mjs,index.html}',
  '{apps,libs}/**/tsconfig.json',
  'tsconfig.base.json',
  'package-lock.json',
]);
const isThere = existsSync(join(outdir, 'coffer.mjs')) && existsSync(stamp);
if (isThere && readFileSync(stamp, 'utf8') === state) process.exit();

rmSync(stamp, { force: true });
rmSync(outdir, { recursive: true, force: true });
const { metafile } = await build(bundleOptions);

// The server finds the web interface beside its code.
await import('../ui/build.mjs');
cpSync(join(here, '../ui/dist/site'), join(outdir, 'ui'), { recursive: true });
// What a release lists of its parts.
if (metafile) writeFileSync(process.env.METAFILE, JSON.stringify(metafile));
writeFileSync(stamp, state);
