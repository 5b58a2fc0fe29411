import nx from '@nx/eslint-plugin';
import prettier from 'eslint-config-prettier';
import reactHooks from 'eslint-plugin-react-hooks';
import tseslint from 'typescript-eslint';
import { tidy } from './tools/tidy/config.mjs';
import { newFileRules } from './tools/tidy/new-files.mjs';

const plugins = ['scope:kernel', 'scope:outbound', 'scope:sdk', 'scope:sdk-nest'];
const core = [
  'scope:kernel',
  'scope:metrics',
  'scope:storage',
  'scope:barrier',
  'scope:sdk',
  'scope:core-api',
  'scope:core-lib',
  'scope:config',
];

/** The table of docs/internals/design/packages.md, which says what each package may import, as a lint rule. */
const boundaries = [
  { sourceTag: 'scope:kernel', onlyDependOnLibsWithTags: [] },
  { sourceTag: 'scope:metrics', onlyDependOnLibsWithTags: ['scope:kernel'] },
  { sourceTag: 'scope:raft', onlyDependOnLibsWithTags: ['scope:kernel'], bannedExternalImports: ['*'] },
  { sourceTag: 'scope:storage', onlyDependOnLibsWithTags: ['scope:kernel'] },
  { sourceTag: 'scope:storage-remote', onlyDependOnLibsWithTags: ['scope:kernel', 'scope:outbound', 'scope:storage'] },
  { sourceTag: 'scope:barrier', onlyDependOnLibsWithTags: ['scope:kernel', 'scope:metrics', 'scope:storage'] },
  { sourceTag: 'scope:outbound', onlyDependOnLibsWithTags: ['scope:kernel'] },
  { sourceTag: 'scope:handshakes', onlyDependOnLibsWithTags: ['scope:kernel'] },
  {
    sourceTag: 'scope:cluster',
    onlyDependOnLibsWithTags: ['scope:kernel', 'scope:raft', 'scope:storage', 'scope:handshakes', 'scope:outbound'],
  },
  {
    sourceTag: 'scope:replication',
    onlyDependOnLibsWithTags: ['scope:kernel', 'scope:outbound', 'scope:storage', 'scope:cluster'],
  },
  { sourceTag: 'scope:sdk', onlyDependOnLibsWithTags: ['scope:kernel'], bannedExternalImports: ['*'] },
  { sourceTag: 'scope:sdk-nest', onlyDependOnLibsWithTags: ['scope:kernel', 'scope:sdk'] },
  {
    sourceTag: 'scope:core-api',
    onlyDependOnLibsWithTags: ['scope:kernel', 'scope:metrics', 'scope:storage', 'scope:barrier', 'scope:sdk'],
  },
  { sourceTag: 'scope:core-lib', onlyDependOnLibsWithTags: core },
  { sourceTag: 'scope:core-service', onlyDependOnLibsWithTags: [...core, 'scope:plugin-lib'] },
  {
    sourceTag: 'scope:feature',
    onlyDependOnLibsWithTags: [...core, 'scope:core-service', 'scope:feature', 'scope:plugin-lib'],
  },
  {
    sourceTag: 'scope:parts',
    onlyDependOnLibsWithTags: [...core, 'scope:core-service', 'scope:feature'],
  },
  { sourceTag: 'scope:pipeline', onlyDependOnLibsWithTags: [...core, 'scope:core-service'] },
  {
    sourceTag: 'scope:plugin',
    onlyDependOnLibsWithTags: [...plugins, 'scope:browser-safe', 'scope:handshakes', 'scope:plugin-lib'],
  },
  { sourceTag: 'scope:plugin-runtime', onlyDependOnLibsWithTags: [...core, 'scope:core-service', 'scope:plugin-lib'] },
  {
    sourceTag: 'scope:external-plugin',
    onlyDependOnLibsWithTags: [...plugins, 'scope:plugin-lib', 'scope:plugin-runtime'],
  },
  {
    sourceTag: 'scope:plugin-lib',
    onlyDependOnLibsWithTags: ['scope:kernel', 'scope:sdk', 'scope:handshakes', 'scope:outbound', 'scope:plugin-lib'],
  },
  {
    sourceTag: 'scope:gateway',
    onlyDependOnLibsWithTags: [
      'scope:kernel',
      'scope:handshakes',
      'scope:sdk',
      'scope:metrics',
      'scope:core-api',
      'scope:core-lib',
      'scope:pipeline',
    ],
  },
  { sourceTag: 'scope:client', onlyDependOnLibsWithTags: ['scope:kernel', 'scope:outbound'] },
  { sourceTag: 'scope:config', onlyDependOnLibsWithTags: ['scope:kernel', 'scope:browser-safe', 'scope:plugin-lib'] },
  {
    sourceTag: 'scope:agent',
    onlyDependOnLibsWithTags: [
      'scope:kernel',
      'scope:outbound',
      'scope:client',
      'scope:config',
      'scope:metrics',
      'scope:plugin-lib',
    ],
  },
  { sourceTag: 'scope:snapshot', onlyDependOnLibsWithTags: [] },
  {
    sourceTag: 'scope:import',
    onlyDependOnLibsWithTags: ['scope:kernel', 'scope:client', 'scope:config', 'scope:barrier', 'scope:snapshot'],
  },
  {
    sourceTag: 'scope:node',
    notDependOnLibsWithTags: ['scope:server', 'scope:shell', 'scope:client', 'scope:plugin', 'scope:sdk-nest'],
  },
  { sourceTag: 'scope:server', notDependOnLibsWithTags: ['scope:shell', 'scope:client'] },
  {
    sourceTag: 'scope:shell',
    onlyDependOnLibsWithTags: [
      'scope:kernel',
      'scope:outbound',
      'scope:client',
      'scope:config',
      'scope:agent',
      'scope:server',
      'scope:snapshot',
      'scope:import',
      'scope:browser-safe',
      'scope:plugin',
      'scope:plugin-lib',
    ],
  },
  // It runs in browsers, and knows the server by its API.
  { sourceTag: 'scope:ui', onlyDependOnLibsWithTags: ['scope:browser-safe'] },
  { sourceTag: 'scope:browser-safe', onlyDependOnLibsWithTags: [] },
  { sourceTag: 'scope:testing', onlyDependOnLibsWithTags: ['*'] },
];

/** These files of the kernel use nothing of Node, so every package may import them. */
const browserSafeEntryPoints = [
  '@coffer/kernel/decode-text',
  '@coffer/kernel/exact-json',
  '@coffer/kernel/json-file',
  '@coffer/kernel/duration',
  '@coffer/kernel/nesting',
  '@coffer/kernel/printed-name',
];

const restrictedSyntax = [
  {
    selector: "CallExpression[callee.object.name='Date'][callee.property.name='now']",
    message: 'Use the Clock of @coffer/kernel.',
  },
  {
    selector: "CallExpression[callee.object.name='Math'][callee.property.name='random']",
    message: 'Use the Random of @coffer/kernel.',
  },
  {
    selector: "CallExpression[callee.property.name='includes'][callee.object.property.name='message']",
    message: 'Tell errors apart by their code.',
  },
  {
    // These are a pattern that recognizes base64, a second decoder, and a field that is decoded without a check.
    selector: `:matches(${[
      String.raw`Literal[regex.pattern=/^\^[(?:]*\[(A-Za-z0-9|A-Za-z\\d|a-zA-Z0-9|\\w)\+\x2F/]`,
      'CallExpression[callee.property.name=/^(fromBase64|setFromBase64)$/]',
      "CallExpression[callee.name='atob']",
      "CallExpression[callee.object.name='Buffer'][arguments.0.object.name=/^(sent|fields)$/][arguments.1.value=/^base64/]",
    ].join(', ')})`,
    message: 'Use `parseBase64` of @coffer/kernel, or `bytesOf` in the UI.',
  },
];

/** Quadratic in the marks of a text, and clients send texts. */
const normalize = {
  selector: "CallExpression[callee.property.name='normalize'][callee.object.name!='posix']",
  message: 'Use `composed` or `foldName` of @coffer/kernel.',
};

/** Quadratic in the letters of a host, and clients send URLs. */
const urlParser = {
  selector: "CallExpression[callee.object.name='URL'][callee.property.name=/^(canParse|parse)$/][arguments.length=1]",
  message: 'Use `parseUrl` or `isUrl` of @coffer/kernel.',
};

/** A plugin's code for the server, which would make the command line start slower. */
const wholePlugin = {
  selector: ':matches(ImportDeclaration, ImportExpression)[source.value=/^@coffer.(auth|engine|audit|sync)-[\\w-]+$/]',
  message:
    "The command line imports no more of a plugin than its part of the command line: '@coffer/auth-…/login', '@coffer/sync-…/store'.",
};

const USE_OUTBOUND = 'Use httpClient, outboundAgent or connectOutside: they apply the proxy, CA and address rules.';

/** What opens a connection. */
const connecting = Object.entries({
  'node:http': ['request', 'get', 'Agent', 'globalAgent', 'ClientRequest', 'default'],
  'node:https': ['request', 'get', 'Agent', 'globalAgent', 'default'],
  'node:http2': ['connect', 'default'],
  'node:net': ['connect', 'createConnection', 'Socket', 'default'],
  'node:tls': ['connect', 'default'],
  'node:dgram': ['createSocket', 'Socket', 'default'],
  undici: undefined,
  ws: ['WebSocket', 'default'],
}).map(([name, importNames]) => ({ name, importNames, allowTypeImports: true, message: USE_OUTBOUND }));

/** The files that may do so. */
const connectors = [
  // the outbound layer
  'libs/base/outbound/src/*.ts',
  'libs/sdk/sdk/src/outbound/outside-connection.ts',
  'libs/base/handshakes/src/*.ts',
  // HTTP clients on an outboundAgent
  'libs/clients/api-client/src/{transmit,receive-messages}.ts',
  // never through a proxy: the cluster port, ACME validation, protocols other than HTTP, this machine
  'libs/storage/cluster/src/transport/dial.ts',
  'libs/storage/replication/src/link/link-client.ts',
  'libs/plugins/secrets/pki/src/acme/{http-challenge,dns-exchange}.ts',
  'libs/plugins/audit/socket/src/*-connection.ts',
  'libs/plugins/auth/radius/src/ask-server.ts',
  'apps/server/src/telemetry/statsd-transport.ts',
  'libs/http/gateway/src/listener/listen.ts',
  'libs/node/src/seals/freed-memory.ts',
];

export default tseslint.config(
  { ignores: ['**/dist/**', '**/node_modules/**', 'data/**', 'coverage/**', '.nx/**'] },
  ...tseslint.configs.strict.map((config) => ({ ...config, files: ['**/*.{ts,tsx}'] })),
  {
    files: ['**/*.{ts,tsx}'],
    // Nest reads the types of constructor parameters at run time: such imports are not of types alone
    languageOptions: { parserOptions: { emitDecoratorMetadata: true, experimentalDecorators: true } },
    plugins: { '@nx': nx },
    rules: {
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-extraneous-class': ['error', { allowWithDecorator: true }],
      '@typescript-eslint/no-invalid-void-type': 'off',
      '@typescript-eslint/no-dynamic-delete': 'off',
      'no-empty': ['error', { allowEmptyCatch: false }],
      eqeqeq: ['error', 'always'],
    },
  },
  {
    files: ['**/src/**/*.{ts,tsx}'],
    ignores: ['**/*.{spec,fixture}.ts', 'libs/testing/**'],
    rules: {
      '@nx/enforce-module-boundaries': [
        'error',
        { enforceBuildableLibDependency: false, allow: browserSafeEntryPoints, depConstraints: boundaries },
      ],
      'no-console': 'error',
      'no-restricted-syntax': ['error', ...restrictedSyntax],
    },
  },
  {
    files: ['libs/**/*.ts', 'apps/server/**/*.ts'],
    ignores: ['**/*.{spec,fixture}.ts', 'libs/testing/**', 'libs/base/kernel/src/text/{composed,fold-name}.ts'],
    rules: { 'no-restricted-syntax': ['error', ...restrictedSyntax, normalize] },
  },
  {
    files: [
      'libs/{plugins/{auth,secrets,shared},formats,integrations,storage/cluster,core,features,parts,http/gateway,node,sdk/sdk}/**/*.ts',
      'apps/server/**/*.ts',
    ],
    // Only clients connect projects, also in browsers.
    ignores: ['**/*.{spec,fixture}.ts', 'libs/formats/projects/src/connect/**'],
    rules: { 'no-restricted-syntax': ['error', ...restrictedSyntax, normalize, urlParser] },
  },
  {
    files: ['apps/cli/src/**/*.ts'],
    ignores: ['**/*.{spec,fixture}.ts'],
    rules: { 'no-restricted-syntax': ['error', ...restrictedSyntax, wholePlugin] },
  },
  {
    files: ['{apps,libs}/**/src/**/*.ts'],
    ignores: ['**/*.{spec,fixture}.ts', 'libs/testing/**', 'apps/ui/**', ...connectors],
    rules: {
      '@typescript-eslint/no-restricted-imports': ['error', { paths: connecting }],
      'no-restricted-globals': ['error', ...['fetch', 'WebSocket'].map((name) => ({ name, message: USE_OUTBOUND }))],
    },
  },
  {
    files: ['libs/{node,rollback}/src/**/*.ts'],
    ignores: ['**/*.{spec,fixture}.ts'],
    rules: {
      'no-restricted-imports': [
        'error',
        { patterns: [{ group: ['@coffer/feature-*'], message: 'A node reaches features through their hooks.' }] },
      ],
    },
  },
  {
    files: ['apps/server/src/**/*.ts'],
    // These run outside a server, or stamp what an outside collector receives.
    ignores: [
      '**/*.{spec,fixture}.ts',
      'apps/server/src/{main,settings/{runtime,listener-tls},{diagnose,migrate,upgrade}/*,telemetry/{send-figures,otlp/*}}.ts',
    ],
    rules: {
      'no-restricted-imports': [
        'error',
        { name: '@coffer/kernel', importNames: ['systemClock', 'systemRandom'], message: 'Inject RUNTIME.' },
      ],
    },
  },
  {
    files: [
      'libs/{base/hcl,formats/projects,formats/secret-files}/src/**/*.ts',
      'libs/base/kernel/src/text/{decode-text,exact-json,nesting,printed-name}.ts',
    ],
    ignores: ['**/*.{spec,fixture}.ts'],
    rules: {
      'no-restricted-imports': ['error', { patterns: [{ group: ['node:*'], message: 'It also runs in browsers.' }] }],
      'no-restricted-globals': ['error', 'Buffer', 'process', 'fetch', 'WebSocket'],
    },
  },
  {
    files: ['apps/ui/**/*.{ts,tsx}'],
    plugins: { 'react-hooks': reactHooks },
    rules: { 'react-hooks/rules-of-hooks': 'error', 'react-hooks/exhaustive-deps': 'error' },
  },
  {
    files: ['libs/base/kernel/src/{time/clock,text/base64}.ts', 'apps/ui/src/words/base64.ts'],
    rules: { 'no-restricted-syntax': 'off' },
  },
  ...newFileRules(import.meta.dirname),
  prettier,
  // after Prettier's, which turns rules about lengths off
  ...tidy,
);
