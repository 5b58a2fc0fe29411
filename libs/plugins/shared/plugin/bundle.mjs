/**
 * `bundle.mjs ENTRY OUTPUT [--node=PATH] [--name=FILE]` bundles a plugin into one executable file, which needs only Node 26 or
 * later. With `--node`, the file runs that Node directly, and needs no shell. `--name` replaces OUTPUT's file name.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';

/**
 * Node reads the file as text. Its module loader would take the end of a name such as `x-1.1.0` for an unknown extension,
 * and would resolve /proc/self/fd/3, as which Coffer runs the file, to a path that nobody has hashed. The flag has no
 * spaces, at which some kernels split the first line.
 */
const FLAG = "--eval=eval(fs.readFileSync(process.argv[1],'utf8'))";

/** The second line is a command for the shell and a comment for Node. Without PATH, the shell has a default one. */
const BY_SHELL = `#!/bin/sh\n':' //; exec node "${FLAG}" "$0" "$@"`;

/** Linux reads no more of a script's first line. */
const SHEBANG_BYTES_MAX = 255;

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
    // The CommonJS builds of some packages, such as jsonc-parser, load files that a bundle lacks.
    mainFields: ['module', 'main'],
    format: 'iife',
    target: 'node26',
    conditions: ['@coffer/source'],
    define: { 'import.meta.url': '__fileUrl' },
    external: OPTIONAL,
    plugins: [oursByNeed],
    logLevel: 'warning',
  });
  // Workers and forks would inherit the flag.
  return `'use strict';
if (parseInt(process.versions.node) < 26) throw new Error('this plugin needs Node 26 or later, not ' + process.version);
process.execArgv = [];
process.argv[1] = process.getBuiltinModule('node:path').resolve(process.argv[1]);
((require, __fileUrl) => {
${outputFiles[0].text}})(
  process.getBuiltinModule('node:module').createRequire(process.argv[1]),
  process.getBuiltinModule('node:url').pathToFileURL(process.argv[1]).href,
);
//# sourceURL=plugin
`;
}

async function main() {
  const { values, positionals } = parseArgs({
    options: { node: { type: 'string' }, name: { type: 'string' } },
    allowPositionals: true,
  });
  if (positionals.length !== 2) throw new Error('usage: bundle.mjs ENTRY OUTPUT [--node=PATH] [--name=FILE]');
  if (values.node !== undefined && !/^\/\S+$/.test(values.node))
    throw new Error('--node must be an absolute path without spaces');
  if (values.name !== undefined && !/^\w[\w.+-]*$/.test(values.name))
    throw new Error('--name must be a file name of letters, digits, "_", "-", "+" and "."');
  const start = values.node ? `#!${values.node} ${FLAG}` : BY_SHELL;
  if (Buffer.byteLength(start) > SHEBANG_BYTES_MAX)
    throw new Error('--node is too long for the first line of a script');
  const [entry, usual] = positionals;
  const output = values.name === undefined ? usual : join(dirname(usual), values.name);
  const text = `${start}\n${await bundled(entry)}`;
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
