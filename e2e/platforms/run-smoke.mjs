/** Runs smoke.mjs on this checkout's release. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { closeSync, globSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { portableRelease, sharedFolder } from '../containers/built.mjs';

/** @returns {Promise<string>} */
export const tarball = async () => globSync(join(await portableRelease(), 'coffer-*.tgz'))[0];

/**
 * @param {string[]} command starts Node
 * @param {Record<string, string>} env all of it
 * @param {{drive?: string, source?: string}} [options] `drive` precedes absolute paths; `source` replaces the tarball
 */
export async function assertSmokePasses([program, ...args], env, { drive = '', source } = {}) {
  const paths = [join(import.meta.dirname, 'smoke.mjs'), source ?? (await tarball())].map((path) => drive + path);
  // Under Wine, Node cannot write to a Unix pipe.
  const log = join(mkdtempSync(join(sharedFolder(), 'smoke-')), 'log');
  const file = openSync(log, 'a');
  const { status, error } = spawnSync(program, [...args, '--test-reporter=spec', ...paths], {
    env,
    stdio: ['ignore', file, file],
  });
  closeSync(file);
  const output = readFileSync(log, 'utf8');
  assert.equal(status, 0, `${error ?? ''}${output}`);
  assert.match(output, / pass [1-9]/);
}
