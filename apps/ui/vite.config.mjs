import { defaultClientConditions, defineConfig } from 'vite';
import { remUnits } from './rem-units.mjs';

export default defineConfig({
  root: import.meta.dirname,
  base: '/ui/',
  logLevel: 'warn',
  resolve: { conditions: ['@coffer/source', ...defaultClientConditions] },
  css: { postcss: { plugins: [remUnits] } },
  build: {
    outDir: 'dist/site',
    emptyOutDir: true,
    // The policy of the page lets nothing in that stands within another file.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    target: 'es2023',
    reportCompressedSize: false,
    rolldownOptions: {
      // Packages say `use client` for servers that render pages; here everything is a client.
      onLog: (level, log, report) => {
        if (log.code !== 'MODULE_LEVEL_DIRECTIVE') report(level, log);
      },
    },
  },
});
