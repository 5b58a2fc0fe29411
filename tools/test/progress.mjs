/** What `npm run test:all` has passed. It holds for one state of the source, and is never committed. */
import { createHash, randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sourceFiles } from './source-files.mjs';

/** @typedef {{source: string, isLong: boolean, seed: number, passed: string[], isComplete: boolean}} Progress */

const fileOf = (root, isLong) => join(root, `dist/test-${isLong ? 'long' : 'all'}.json`);

function hashSource(root) {
  const hash = createHash('sha256');
  for (const file of sourceFiles(root)) hash.update(`\0${file}\0`).update(readFileSync(join(root, file)));
  return hash.digest('hex');
}

/** @returns {Progress | undefined} if it is of this source */
function readProgress(root, isLong, source) {
  const file = fileOf(root, isLong);
  const progress = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  return progress?.source === source ? progress : undefined;
}

/**
 * @param {string} root
 * @param {{isLong?: boolean, seed?: number}} [options] another seed starts a new run
 * @returns {Progress} of the unfinished run, or of a new one with a new seed
 */
export function resumeProgress(root, { isLong = false, seed } = {}) {
  const source = hashSource(root);
  const last = readProgress(root, isLong, source);
  if (last && !last.isComplete && (seed ?? last.seed) === last.seed) return last;
  return { source, isLong, seed: seed ?? randomInt(1, 1e9), passed: [], isComplete: false };
}

/** @param {string} root @param {Progress} progress @throws if the source is no longer the one that was tested */
export function saveProgress(root, progress) {
  if (hashSource(root) !== progress.source) throw new Error('a file changed during the run: undo that to resume it');
  const file = fileOf(root, progress.isLong);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, JSON.stringify(progress));
  renameSync(`${file}.new`, file);
}

/** @param {string} root @returns {boolean} whether all tests have passed on the source as it is now */
export function hasPassedAll(root) {
  const source = hashSource(root);
  return [false, true].some((isLong) => readProgress(root, isLong, source)?.isComplete);
}
