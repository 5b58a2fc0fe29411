/** `dev.mjs [APP] [FLAG…]` runs a program from the sources, and restarts it when they change. Flags go to the program. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { context } from 'esbuild';
import { bundleOptions, outdir, stamp } from '../../apps/cli/bundle-options.mjs';
import { root } from '../install-packages.mjs';
import { RestartingProcess } from './restarting-process.mjs';
import { serveUi } from './serve-ui.mjs';

const SERVER_APPS = ['server', 'cli', 'ui'];
const SERVER_DEFAULTS = [
  '-dev',
  '-dev-root-token-id=root',
  '-dev-no-store-token',
  '-dev-listen-address=127.0.0.1:8200',
  `-dev-data=${join(root, 'dist/dev-data')}`,
];

/** esbuild prints the whole bundle after each change. These packages are much of it, and a start loads none of them. */
const UNBUNDLED = ['@aws-sdk/*', '@smithy/*', '@azure/*', '@kubernetes/client-node', 'mongodb', 'mysql2', 'tedious'];

const flags = process.argv.slice(2);
const app = /^\w/.test(flags[0] ?? '') ? flags.shift() : 'server';
const isServer = SERVER_APPS.includes(app);
const launcher = join(root, isServer ? 'apps/cli/bin/coffer' : `apps/${app}/bin/coffer-${app}`);
if (!existsSync(launcher)) {
  console.error(`Unknown app "${app}": name a directory of apps/`);
  process.exit(1);
}

const args = isServer ? ['server', ...SERVER_DEFAULTS, ...flags] : flags;
const program = new RestartingProcess(launcher, args, {
  ...process.env,
  COFFER_NODE_OPTIONS: `--enable-source-maps ${process.env.COFFER_NODE_OPTIONS ?? ''}`,
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => void program.close().then(() => process.exit()));

/** @type {Map<string, string>} the hash of each file of the last successful build */
let written = new Map();

/**
 * esbuild would delete the bundle after a failed build, while the server still loads engines from it.
 *
 * @param {import('esbuild').OutputFile[]} files
 */
function writeBundle(files) {
  // Otherwise `npm run build` would keep this bundle if the edits were undone.
  rmSync(stamp, { force: true });
  mkdirSync(outdir, { recursive: true });
  const hashes = new Map(files.map(({ path, hash }) => [path, hash]));
  for (const { path, hash, contents } of files) if (written.get(path) !== hash) writeFileSync(path, contents);
  for (const path of written.keys()) if (!hashes.has(path)) rmSync(path, { force: true });
  written = hashes;
}

/** @type {import('esbuild').Plugin} */
const restart = {
  name: 'restart',
  setup(build) {
    build.onEnd(async ({ errors, outputFiles }) => {
      if (errors.length > 0) return console.error('The build failed. Waiting for a change.');
      writeBundle(outputFiles);
      await program.restart();
    });
  },
};

console.log('Building …');
const bundler = await context({
  ...bundleOptions,
  write: false,
  external: [...bundleOptions.external, ...UNBUNDLED],
  plugins: [...bundleOptions.plugins, restart],
});
await bundler.watch();

if (isServer) {
  const [, address] = /.*-dev-listen-address[= ](\S+)/.exec(args.join(' '));
  console.log(`UI with hot reload: ${await serveUi(`http://${address}`)}`);
}
