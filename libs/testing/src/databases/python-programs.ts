import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Makes an environment unless it is as wanted; another process may have made it meanwhile. Needs pip 22.3. */
const MAKE = `venv=$1 wanted=$2
shift 2
[ "$(cat "$venv/wanted" 2>/dev/null)" = "$wanted" ] && exit
python3 -m venv --clear --without-pip "$venv"
python3 -m pip --python "$venv/bin/python" install --quiet --disable-pip-version-check "$@"
printf %s "$wanted" >"$venv/wanted"`;

/** Of the workspace, from `src/databases` as from `dist/databases`. */
export const workspaceRoot = join(dirname(fileURLToPath(import.meta.url)), '../../../..');

/**
 * Programs of Python packages, in a virtual environment that is made once and kept in the cache.
 *
 * @param name of its folder in the cache
 * @param requirements the files that name the packages
 * @returns its folder of programs
 * @throws Error with what `pip` said
 */
export function pythonPrograms(name: string, ...requirements: readonly string[]): string {
  const cache = join(workspaceRoot, 'node_modules/.cache');
  mkdirSync(cache, { recursive: true });
  const venv = join(cache, name);
  const hash = createHash('sha256');
  for (const file of requirements) hash.update(readFileSync(file));
  const files = requirements.flatMap((file) => ['-r', file]);
  const make = [`${venv}.lock`, 'sh', '-ec', MAKE, 'sh', venv, hash.digest('hex'), ...files];
  const { status, stdout, stderr, error } = spawnSync('flock', make, { encoding: 'utf8' });
  if (error || status !== 0) throw new Error(`${name}: ${error?.message ?? ''}${stdout}${stderr}`);
  return join(venv, 'bin');
}
