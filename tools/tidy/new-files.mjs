/** ESLint rules that apply only to files added after a baseline commit. A file that was moved is not new. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import js from '@eslint/js';
import globals from 'globals';
import { changedFiles, hasCommit } from '../git.mjs';

/** The last commit without these rules. It does not move with releases. */
export const BASELINE = '59bc3c2ba32551e645748dbbc1154d8c33eb4657';

/** @typedef {import('eslint').Linter.Config} Config */

/**
 * Type information comes from one program of these files and their imports, which costs less than one per package.
 *
 * @param {string} root
 * @param {string} tsconfig whose compiler options apply
 * @param {string[]} files absolute paths
 * @returns {Config}
 */
function noFloatingPromises(root, tsconfig, files) {
  const project = join(root, 'dist/lint', tsconfig);
  const text = JSON.stringify({ extends: join(root, tsconfig), include: [], files });
  mkdirSync(dirname(project), { recursive: true });
  // Another ESLint process may be reading it.
  if (!existsSync(project) || readFileSync(project, 'utf8') !== text) writeFileSync(project, text);
  return {
    files: [(file) => files.includes(file)],
    languageOptions: { parserOptions: { project, tsconfigRootDir: root } },
    rules: { '@typescript-eslint/no-floating-promises': 'error' },
  };
}

/** @param {string} root @param {string} [baseline] @returns {Config[]} */
export function newFileRules(root, baseline = BASELINE) {
  if (!hasCommit(root, baseline)) {
    console.warn('The lint rules for new files are off: they need the git history (git fetch --unshallow).');
    return [];
  }
  // A program of all new files takes half a minute, so `test:changed` names its own.
  const linted = process.env.COFFER_LINT_FILES && JSON.parse(process.env.COFFER_LINT_FILES);
  const added = changedFiles(root, baseline, '--find-renames', '--diff-filter=A')
    .filter((file) => !linted || linted.includes(file))
    .map((file) => join(root, file));
  const typed = added.filter((file) => /\.tsx?$/.test(file));
  const { ui = [], node = [] } = Object.groupBy(typed, (file) =>
    file.startsWith(join(root, 'apps/ui/')) ? 'ui' : 'node',
  );
  return [
    {
      files: [(file) => file.endsWith('.mjs') && added.includes(file)],
      languageOptions: { globals: globals.nodeBuiltin },
      rules: js.configs.recommended.rules,
    },
    // These tests pass functions to a browser.
    { files: ['e2e/interface/**/*.mjs'], languageOptions: { globals: globals.browser } },
    noFloatingPromises(root, 'tsconfig.base.json', node),
    noFloatingPromises(root, 'apps/ui/tsconfig.json', ui),
  ];
}
