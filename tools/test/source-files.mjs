/** The checkout's own files, found without git. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** As .gitignore. */
const IGNORED = /(^|\/)(node_modules|dist|data|coverage|\.nx|__pycache__)$|^(\.git|tmp)$|\.(log|tsbuildinfo)$/;

/** @param {string} root @param {string} [folder] @returns {string[]} relative to `root`, sorted */
export const sourceFiles = (root, folder = '') =>
  readdirSync(join(root, folder), { withFileTypes: true })
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (IGNORED.test(path)) return [];
      return entry.isDirectory() ? sourceFiles(root, path) : entry.isFile() ? [path] : [];
    })
    .sort();

/** @param {string} path @param {string} prefix @returns {boolean} whether it is `prefix`, or below it */
export const isWithin = (path, prefix) => path === prefix || path.startsWith(`${prefix}/`);
