/** Git, for the tools that compare the checkout with a release. */
import { execFileSync, spawnSync } from 'node:child_process';

/** @param {string} root @param {...string} args @returns {string} the output @throws if git fails */
export const git = (root, ...args) =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity }).trimEnd();

/** @param {string} root @param {string} commit @returns {boolean} false in a shallow clone or a source archive */
export const hasCommit = (root, commit) =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0;

/**
 * @param {string} root
 * @param {string} commit
 * @param {...string} options of `git diff`
 * @returns {string[]} the files of the working tree that differ from the commit, and the untracked ones
 */
export const changedFiles = (root, commit, ...options) =>
  [
    git(root, 'diff', '--name-only', '-z', ...options, commit, '--'),
    git(root, 'ls-files', '--others', '--exclude-standard', '-z'),
  ].flatMap((output) => output.split('\0').filter(Boolean));
