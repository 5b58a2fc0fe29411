/** The date that a build reports. It comes from the source, not the clock, so that builds are reproducible. */
import { spawnSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** @param {string} root @returns {number} seconds since 1970 */
function sourceTime(root) {
  const git = existsSync(join(root, '.git'))
    ? spawnSync('git', ['log', '-1', '--no-show-signature', '--format=%ct'], { cwd: root, encoding: 'utf8' })
    : undefined;
  // `git archive` gives every file the time of its commit.
  return git?.status === 0 ? Number(git.stdout) : statSync(join(root, 'package.json')).mtimeMs / 1000;
}

/**
 * @param {string} root the checkout
 * @param {NodeJS.ProcessEnv} [env]
 * @returns {string} `SOURCE_DATE_EPOCH`, or the time of the last commit, in RFC 3339
 */
export function buildDate(root, env = process.env) {
  const epoch = env.SOURCE_DATE_EPOCH;
  if (epoch && !/^\d{1,11}$/.test(epoch))
    throw new Error(`SOURCE_DATE_EPOCH: expected seconds since 1970, got "${epoch}"`);
  return new Date((epoch ? Number(epoch) : sourceTime(root)) * 1000).toISOString().replace(/\.\d+Z$/, 'Z');
}
