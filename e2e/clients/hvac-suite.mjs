/** hvac's source distribution, which has its integration tests. The first call needs the network. */
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

/** @returns {{python: string, archive: string}} */
export function hvacSuite() {
  const [hvac, tools] = ['', 'hvac-suite-'].map((name) => join(import.meta.dirname, `python/${name}requirements.txt`));
  const programs = pythonPrograms('e2e-hvac-suite', hvac, tools);
  // In the virtual environment, which is emptied when the version changes.
  const folder = join(programs, '../source');
  const find = () => globSync('hvac-*.tar.gz', { cwd: folder })[0];
  if (!find())
    execFileSync('python3', ['-m', 'pip', 'download', '--no-deps', '--no-binary=hvac', '-d', folder, '-r', hvac]);
  return { python: join(programs, 'python'), archive: join(folder, find()) };
}
