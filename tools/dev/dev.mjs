/** `dev.mjs [APP] [FLAG…]` runs a program from the sources, and restarts it when they change. Flags go to the program. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { context } from 'esbuild';
import { bundleOptions, stamp } from '../../apps/cli/bundle-options.mjs';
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

/** @type {import('esbuild').Plugin} */
const restart = {
  name: 'restart',
  setup(build) {
    // Otherwise the next build would keep this bundle if the edits were undone.
    build.onStart(() => rmSync(stamp, { force: true }));
    build.onEnd(async ({ errors }) => {
      if (errors.length > 0) console.error('The build failed. Waiting for a change.');
      else await program.restart();
    });
  },
};

console.log('Building …');
const bundler = await context({ ...bundleOptions, plugins: [...bundleOptions.plugins, restart] });
await bundler.watch();

if (isServer) {
  const [, address] = /.*-dev-listen-address[= ](\S+)/.exec(args.join(' '));
  console.log(`UI with hot reload: ${await serveUi(`http://${address}`)}`);
}
