/**
 * `npm run test:changed [-- --base=main] [--programs] [--list]` tests what differs from where this branch left the base,
 * committed or not. `--programs` lifts the time budget, and so runs every fast task that the change reaches.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { changedFiles, git } from '../git.mjs';
import { root } from '../install-packages.mjs';
import { planForChange } from './change-plan.mjs';
import { readManifest } from './manifest.mjs';
import { readProjectGraph } from './project-graph.mjs';
import { namedTasks } from './selection.mjs';
import { TestRun } from './test-run.mjs';

const { values } = parseArgs({
  options: { base: { type: 'string', default: 'main' }, programs: { type: 'boolean' }, list: { type: 'boolean' } },
});
const namesOf = (tasks) => tasks.map(({ name }) => name).join(' ');

/** @param {string[]} files @returns {Promise<boolean>} whether all passed */
async function test(files) {
  const manifest = readManifest();
  const budget = values.programs ? Infinity : manifest.budgets.changed;
  const { tasks, further } = planForChange(manifest, readProjectGraph(), files, budget);
  const notes = further.length > 0 ? [`these also cover the change:\n  npm test -- ${namesOf(further)}`] : [];
  if (values.list) {
    console.log([`would run: lint format ${namesOf(tasks)}`, ...notes].join('\n'));
    return true;
  }
  const present = files.filter((file) => existsSync(join(root, file)));
  const [lint, format] = namedTasks(manifest, ['lint', 'format']);
  const checks = [
    { ...lint, needs: [], env: { COFFER_LINT_FILES: JSON.stringify(present) } },
    { ...format, needs: [], run: 'tools/test/format.mjs', files: ['package.json', ...present] },
  ];
  const run = new TestRun(manifest);
  if (await run.run(namedTasks(manifest, ['build']))) await run.run([...checks, ...tasks]);
  return run.finish(notes);
}

const files = changedFiles(root, git(root, 'merge-base', values.base, 'HEAD'), '--no-renames');
if (files.length === 0) console.log(`nothing differs from ${values.base}: no test ran`);
else process.exitCode = (await test(files)) ? 0 : 1;
