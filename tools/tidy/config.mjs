/**
 * Rules about the form of the code, part of ESLint's configuration. `eslint-suppressions.json` counts, file by file, what does not
 * keep them yet. These numbers may only fall: ESLint fails when a file has more, and also when it has fewer than the list says. After
 * mending some, correct the list with `node_modules/node/bin/node tools/test/lint.mjs --prune-suppressions`.
 */
import { engineName } from './engine-name.mjs';
import { errorText } from './error-text.mjs';
import { groupOrder } from './group-order.mjs';
import { oneDecision } from './one-decision.mjs';
import { plainComment } from './plain-comment.mjs';
import { unreadMember } from './unread-member.mjs';

const plugins = {
  tidy: {
    rules: {
      'engine-name': engineName,
      'error-text': errorText,
      'group-order': groupOrder,
      'one-decision': oneDecision,
      'plain-comment': plainComment,
      'unread-member': unreadMember,
    },
  },
};
const tests = ['**/*.{spec,fixture}.ts', 'libs/testing/**'];

export const tidy = [
  {
    files: ['**/*.{ts,tsx,mjs}'],
    plugins,
    rules: { 'tidy/plain-comment': 'error' },
  },
  {
    files: ['**/*.ts'],
    rules: {
      'max-len': [
        'error',
        {
          code: 120,
          ignoreUrls: true,
          ignoreStrings: true,
          ignoreTemplateLiterals: true,
          ignoreRegExpLiterals: true,
          ignorePattern: '^(import|export) .* from ',
        },
      ],
    },
  },
  {
    // a suite of tests is one function, however many tests it has
    files: ['**/src/**/*.ts'],
    ignores: tests,
    rules: { 'max-lines-per-function': ['error', { max: 70 }] },
  },
  {
    // markup has a line for each attribute
    files: ['apps/ui/src/**/*.tsx'],
    rules: { 'max-lines-per-function': ['error', { max: 110 }] },
  },
  {
    files: [
      'libs/{core,features,parts,http/gateway,encryption/barrier,storage/storage,node}/**/*.ts',
      'apps/server/src/**/*.ts',
    ],
    // The upgrade check is an API client of older servers and of Vault, which have no traits to ask for.
    ignores: [...tests, 'apps/server/src/{plugins,dev/*}.ts', 'apps/server/src/upgrade/**'],
    rules: { 'tidy/engine-name': 'error' },
  },
  {
    files: ['libs/{core,features,parts,http,node,plugins}/**/src/**/*.ts', 'apps/server/src/**/*.ts'],
    ignores: [
      ...tests,
      'libs/{core/authorizer,core/policies,features/access-review}/**',
      '!libs/{core/policies,features/access-review}/**/*.path.ts',
    ],
    rules: { 'tidy/one-decision': 'error' },
  },
  {
    files: ['{apps/{cli,ui,operator,injector,csi-provider},libs/clients/*}/src/**/*.{ts,tsx}'],
    // These map the texts of other programs to codes.
    ignores: [...tests, 'libs/clients/api-client/src/{response-codes,transmit}.ts'],
    rules: { 'tidy/error-text': 'error' },
  },
  {
    // These enforce or record the decision on the request itself.
    files: ['libs/core/pipeline/src/stages/{authorize,step-up}.stage.ts', 'libs/core/audit/src/caller-texts.ts'],
    rules: { 'tidy/one-decision': ['error', 'may-decide'] },
  },
  {
    files: tests,
    rules: {
      'no-restricted-imports': [
        'error',
        { name: 'jest-mock', message: 'Its spies outlive the file, and break later ones: take jest of @jest/globals.' },
      ],
    },
  },
  { files: ['{apps,libs}/**/src/**/*.{ts,tsx}'], ignores: tests, rules: { 'tidy/group-order': 'error' } },
  {
    files: ['libs/core/api/src/**/*.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector: ':function, ClassDeclaration, ClassExpression',
          message: 'core/api holds types and constants only: put code in a package named for its job.',
        },
      ],
    },
  },
  { files: ['libs/{sdk/sdk,core/api}/src/**/*.ts'], ignores: tests, rules: { 'tidy/unread-member': 'error' } },
];
