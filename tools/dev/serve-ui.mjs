import { join } from 'node:path';
import react from '@vitejs/plugin-react';
import { createServer } from 'vite';
import { root } from '../install-packages.mjs';

/**
 * Serves the UI from its sources, and proxies the API and the server's own pages.
 *
 * @param {string} target the server's URL
 * @returns {Promise<string>} the UI's URL
 */
export async function serveUi(target) {
  const vite = await createServer({
    configFile: join(root, 'apps/ui/vite.config.mjs'),
    cacheDir: join(root, 'apps/ui/dist/vite'),
    clearScreen: false,
    plugins: [react()],
    server: {
      host: '127.0.0.1',
      // The default is the whole checkout, which includes the keys of `npm start`.
      fs: { allow: ['apps/ui', 'libs', 'node_modules'].map((path) => join(root, path)) },
      proxy: { '^/(v1|ui/v1|ui/docs|ui/vault/.*/authorize)([/?]|$)': { target, ws: true } },
    },
  });
  await vite.listen();
  return vite.resolvedUrls.local[0];
}
