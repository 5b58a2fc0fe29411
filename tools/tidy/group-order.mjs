import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** Lowest first. Production code imports its own group and earlier ones. */
const GROUPS = [
  'libs/base',
  'libs/sdk',
  'libs/formats',
  'libs/integrations',
  'libs/storage',
  'libs/encryption',
  'libs/core',
  'libs/http',
  'libs/features',
  'libs/parts',
  'libs/rollback',
  'libs/node',
  'libs/plugins',
  'libs/clients',
  'apps',
  'libs/testing',
];

/** @param {string} path within the repository @returns {number} */
function rankOf(path) {
  const rank = GROUPS.findIndex((group) => path.startsWith(`${group}/`));
  if (rank < 0) throw new Error(`${path} is in no group: add its directory to tools/tidy/group-order.mjs`);
  return rank;
}

/** @param {string} path @returns {{ name: string, workspaces: string[] }} */
const readManifest = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'));

const manifests = readManifest('package.json')
  .workspaces.filter((pattern) => !pattern.startsWith('tools/'))
  .flatMap((pattern) => globSync(`${pattern}/package.json`, { cwd: root }));
const ranks = new Map(manifests.map((path) => [readManifest(path).name, rankOf(path)]));

/** Rejects an import from a higher group. @type {import('eslint').Rule.RuleModule} */
export const groupOrder = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { upward: '{{own}} may not import {{name}} from {{other}}: move that library to a lower group.' },
  },
  create(context) {
    const own = rankOf(relative(root, context.filename));
    return {
      'ImportDeclaration, ImportExpression, ExportAllDeclaration, ExportNamedDeclaration'({ source }) {
        const name = String(source?.value).split('/', 2).join('/');
        const other = ranks.get(name) ?? own;
        if (other > own)
          context.report({ node: source, messageId: 'upward', data: { name, own: GROUPS[own], other: GROUPS[other] } });
      },
    };
  },
};
