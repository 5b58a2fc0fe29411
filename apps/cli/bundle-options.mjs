/** How esbuild bundles the programs, for the build and for `npm run dev`. */
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { join, relative } from 'node:path';
import { buildDate } from '../../tools/build-date.mjs';

const here = import.meta.dirname;
const root = join(here, '../..');
/** A release has one of its own: programs run from this one meanwhile. */
export const outdir = process.env.BUNDLE_FOLDER ?? join(here, 'dist/bundle');
/** It holds a hash of the sources of the last complete build. */
export const stamp = `${outdir}.stamp`;

/**
 * These stay packages: they find compiled parts or data files beside themselves, or gain little from bundling. A package of many files
 * belongs in the bundle, because loading it blocks the event loop for long enough to cause an election.
 */
const PACKAGES = ['bcrypt', 'koffi', 'openpgp', 'pg', 'pg-protocol', '@grpc/grpc-js', 'google-auth-library'];

/** Nest asks for these where somebody has installed them. */
const NOT_INSTALLED = [
  '@nestjs/microservices',
  '@nestjs/websockets',
  'class-transformer',
  'class-validator',
  '@nestjs/axios',
  '@nestjs/mongoose',
  '@nestjs/sequelize',
  '@nestjs/typeorm',
  '@mikro-orm/core',
];

/** A thread finds its work by the file (`offLoopWork`), so that each module of that kind is a file of the bundle, too. */
const works = globSync('{apps,libs}/**/src/**/*.work.ts', { cwd: root, exclude: ['**/node_modules', '**/dist'] });

/** `libs/formats/byte-tools/src/hash.work.ts` is `formats-byte-tools-hash.work`. */
const nameOf = (work) => work.replace(/^\w+\/(.*)\/src\/(.*)\.ts$/, '$1-$2').replaceAll('/', '-');

/** Programs of other apps: the folder is the name behind `coffer-`. */
const others = globSync('apps/*/src/bin.ts', { cwd: root })
  .map((bin) => [bin.split('/')[1], join(root, bin)])
  .filter(([name]) => name !== 'cli');

/** The code of such a module may end up in a file that the server shares with it: it names its own. */
const worksKnowTheirFile = {
  name: 'works-know-their-file',
  setup(bundle) {
    bundle.onLoad({ filter: /\.work\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const own = `new URL('./${nameOf(relative(root, path))}.mjs', import.meta.url).href`;
      return { contents: source.replaceAll('import.meta.url', own), loader: 'ts' };
    });
  },
};

/** LevelDB is a compiled part, and forty small files of JavaScript, which every server would load one by one. */
const levelDb = {
  name: 'leveldb',
  setup(bundle) {
    bundle.onResolve({ filter: /^\.\/binding$/ }, ({ resolveDir }) =>
      resolveDir.endsWith('node_modules/classic-level')
        ? { path: 'classic-level/binding.js', external: true }
        : undefined,
    );
  },
};

/**
 * Nest's decorators and tsyringe, which `@peculiar/x509` uses, need the metadata API but do not import it. Splitting can put
 * them in a file that runs before their importer's polyfill.
 */
const metadataFirst = {
  name: 'metadata-first',
  setup(bundle) {
    const filter = /node_modules\/(tsyringe\/dist\/\w+\/index|@nestjs\/common\/decorators\/.*)\.js$/;
    bundle.onLoad({ filter }, async ({ path }) => ({
      contents: `import 'reflect-metadata';\n${await readFile(path, 'utf8')}`,
    }));
  },
};

/**
 * An AWS client has the schemas of all its operations in one file. esbuild cannot remove an unused one that has a computed key, so
 * constant keys are inlined.
 */
const awsSchemas = {
  name: 'aws-schemas',
  setup(bundle) {
    bundle.onLoad({ filter: /node_modules\/@aws-sdk\/.*\/schemas_0\.js$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const constants = new Map(source.matchAll(/^const (_\w+) = ("\w+");$/gm).map(([, name, text]) => [name, text]));
      return { contents: source.replace(/\[(_\w+)\](?=:)/g, (key, name) => constants.get(name) ?? key) };
    });
  },
};

/** Half of the SQL Server client's code is for Microsoft Entra logins, which the database engine rejects (`fedauth`). */
const tediousWithoutEntra = {
  name: 'tedious-without-entra',
  setup(bundle) {
    const namespace = 'omitted';
    bundle.onResolve({ filter: /^@azure\/identity$/ }, ({ path, importer }) =>
      importer.includes('node_modules/tedious/') ? { path, namespace } : undefined,
    );
    bundle.onLoad({ filter: /./, namespace }, () => ({ contents: '' }));
  },
};

/** One thing of a package of ours is bundled without the others that stand beside it. */
const oursByNeed = {
  name: 'ours-by-need',
  setup(bundle) {
    const found = new Map();
    bundle.onStart(() => found.clear());
    bundle.onResolve({ filter: /^@coffer\// }, ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === found) return undefined;
      if (!found.has(path)) found.set(path, bundle.resolve(path, { kind, resolveDir, pluginData: found }));
      return found.get(path).then((result) => ({ ...result, sideEffects: false }));
    });
  },
};

/** Few commands need these, and a server late: they are loaded when something of them is first used. */
const LATE = [
  'child_process',
  'crypto',
  'dgram',
  'fs/promises',
  'http',
  'https',
  'inspector/promises',
  'readline',
  'readline/promises',
  'stream/promises',
  'tty',
];

/**
 * `import` reads all that a module of Node exports, and much of that loads further modules: half of the time that a command takes.
 * Only what is used is read. Each importer gets its own copy of these few lines: a shared one would be one more file to load.
 */
const nodeByNeed = {
  name: 'node-by-need',
  setup(bundle) {
    const namespace = 'by-need';
    bundle.onResolve({ filter: /^(node:)?[a-z_/0-9]+$/ }, ({ path, kind, importer }) => {
      if (kind !== 'import-statement' || !isBuiltin(path)) return undefined;
      const name = path.replace(/^node:/, '');
      // With its slashes, a release's list of parts would take the suffix for a package's path.
      const suffix = LATE.includes(name) ? '' : `?${encodeURIComponent(relative(root, importer))}`;
      return { path: name, suffix, namespace, sideEffects: false };
    });
    bundle.onLoad({ filter: /./, namespace }, async ({ path }) => {
      const names = Object.keys(await import(`node:${path}`)).filter((name) => name !== 'default');
      return { contents: LATE.includes(path) ? lateModule(`node:${path}`, names) : leanModule(path, names) };
    });
  },
};

/** What nobody imports of it falls away. */
const leanModule = (path, names) => `
  const load = () => globalThis.process.getBuiltinModule('node:${path}');
  const pick = (name) => load()[name];
  export default /* @__PURE__ */ load();
  ${names.map((name) => `export const ${name} = /* @__PURE__ */ pick('${name}');`).join('\n')}`;

const lateModule = (path, names) => `
  let found;
  const all = () => (found ??= require('${path}'));
  for (const name of ${JSON.stringify(names)}) Object.defineProperty(exports, name, { enumerable: true, get: () => all()[name] });`;

/** Programs import these at their start, and seldom use them. Their code runs when one of their exports is first read. */
const LATE_PACKAGES = /^(yaml|protobufjs\/light\.js)$/;

const packagesByNeed = {
  name: 'packages-by-need',
  setup(bundle) {
    const namespace = 'late-package';
    bundle.onResolve({ filter: LATE_PACKAGES }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace } : undefined,
    );
    bundle.onLoad({ filter: /./, namespace }, ({ path }) => {
      const names = Object.keys(createRequire(import.meta.url)(path));
      return { contents: lateModule(path, names), resolveDir: root };
    });
  },
};

/** For Node, the package names its modules in the old form, of which all two hundred are run. */
const rxjs = join(root, 'node_modules/rxjs/dist/esm');

/** @type {import('esbuild').BuildOptions} */
export const bundleOptions = {
  entryPoints: {
    coffer: join(here, 'src/bin.ts'),
    // The server starts it, and finds it beside its own code.
    importer: join(here, 'src/importer/bin.ts'),
    ...Object.fromEntries(others),
    ...Object.fromEntries(works.map((work) => [nameOf(work), join(root, work)])),
  },
  outdir,
  outExtension: { '.js': '.mjs' },
  // What is imported only where it is needed (the server, YAML, HCL) becomes a file of its own.
  splitting: true,
  bundle: true,
  platform: 'node',
  // Code as modules where a package has both: names of what is imported later are known then.
  mainFields: ['module', 'main'],
  format: 'esm',
  target: 'node26',
  // With `module`, the AWS SDK resolves to ES modules, whose unused code is removed.
  conditions: ['@coffer/source', 'module'],
  define: { COFFER_BUILD_DATE: JSON.stringify(buildDate(root)) },
  minifySyntax: true,
  // V8 keeps the text of what runs, in twice the room where one character of a file is not Latin: comments go. Lines stay short enough
  // for a stack trace to say something.
  minifyWhitespace: true,
  lineLimit: 120,
  // A release has no sources for the maps to point at.
  sourcemap: process.env.BUNDLE_FOLDER === undefined,
  sourcesContent: false,
  legalComments: 'external',
  external: [...PACKAGES, ...NOT_INSTALLED],
  plugins: [
    worksKnowTheirFile,
    levelDb,
    metadataFirst,
    awsSchemas,
    tediousWithoutEntra,
    oursByNeed,
    nodeByNeed,
    packagesByNeed,
  ],
  alias: { rxjs: join(rxjs, 'index.js'), 'rxjs/operators': join(rxjs, 'operators/index.js') },
  metafile: process.env.METAFILE !== undefined,
  banner: {
    js: "const require = globalThis.process.getBuiltinModule('node:module').createRequire(import.meta.url);",
  },
  logLevel: 'warning',
};
