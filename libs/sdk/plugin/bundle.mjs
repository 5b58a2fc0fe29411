/**
 * `bundle.mjs ENTRY OUTPUT [--node=PATH]` bundles a plugin into one executable file, which needs only Node 20.16 or
 * later. With `--node`, the file runs that Node directly, and needs no shell.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';

/** Coffer runs the file as /proc/self/fd/3. Without this flag Node would open its path again, which nobody has hashed. */
const FLAG = '--preserve-symlinks-main';

/** The second line is a command for the shell and a comment for Node. Without PATH, the shell has a default one. */
const BY_SHELL = `#!/bin/sh\n':' //; exec node ${FLAG} "$0" "$@"`;

/** Nest, which the decorators of a built-in engine bring along, asks for these where they are installed. */
const OPTIONAL = ['@nestjs/microservices', '@nestjs/websockets', 'class-transformer', 'class-validator'];

/** One export of a package of ours is bundled without the others beside it. */
const oursByNeed = {
  name: 'ours-by-need',
  setup(bundle) {
    bundle.onResolve({ filter: /^@coffer\// }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === oursByNeed) return undefined;
      return { ...(await bundle.resolve(path, { kind, resolveDir, pluginData: oursByNeed })), sideEffects: false };
    });
  },
};

async function bundled(entry) {
  const modules = [join(import.meta.dirname, 'src/prelude.ts'), resolve(entry)];
  const { outputFiles } = await build({
    stdin: { contents: modules.map((path) => `import ${JSON.stringify(path)};`).join('\n'), resolveDir: '.' },
    bundle: true,
    write: false,
    platform: 'node',
    format: 'iife',
    target: 'node20',
    conditions: ['@coffer/source'],
    define: { 'import.meta.url': '__fileUrl' },
    external: OPTIONAL,
    plugins: [oursByNeed],
    logLevel: 'warning',
  });
  // Node takes the file for CommonJS or for an ES module, by whatever package.json is near it. This works as both.
  return `'use strict';
if (!process.getBuiltinModule) throw new Error('this plugin needs Node 20.16 or later, not ' + process.version);
((require, __fileUrl) => {
${outputFiles[0].text}})(
  process.getBuiltinModule('node:module').createRequire(process.argv[1]),
  process.getBuiltinModule('node:url').pathToFileURL(process.argv[1]).href,
);
`;
}

async function main() {
  const { values, positionals } = parseArgs({ options: { node: { type: 'string' } }, allowPositionals: true });
  if (positionals.length !== 2) throw new Error('usage: bundle.mjs ENTRY OUTPUT [--node=PATH]');
  if (values.node !== undefined && !/^\/\S+$/.test(values.node))
    throw new Error('--node must be an absolute path without spaces');
  const [entry, output] = positionals;
  const text = `${values.node ? `#!${values.node} ${FLAG}` : BY_SHELL}\n${await bundled(entry)}`;
  mkdirSync(dirname(output), { recursive: true });
  // A server may start the old file at any moment.
  writeFileSync(`${output}.new`, text, { mode: 0o755 });
  renameSync(`${output}.new`, output);
  console.log(`${createHash('sha256').update(text).digest('hex')}  ${resolve(output)}`);
}

await main().catch((error) => {
  console.error(`The plugin was not bundled: ${error.message}`);
  process.exitCode = 1;
});
