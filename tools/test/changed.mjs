/**
 * Tests what a change touches: `npm run test:changed [-- --base=main] [--programs]`. That is what differs from where this branch
 * left the base, whether it is committed or not. All is built, which checks its types. Then Nx runs lint, specs and a few end-to-end
 * tests of the packages that the change reaches, or shows what it kept of the last run; test files of `e2e` that were changed run as well.
 *
 * Nearly each change reaches the programs in `apps`, whose specs take minutes. These run where the program itself differs, or with `--programs`.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { allTasks, root } from './tasks.mjs';

const { values } = parseArgs({
  options: { base: { type: 'string', default: 'main' }, programs: { type: 'boolean', default: false } },
});
const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n').filter(Boolean);

/** @returns whether it passed */
function run(...args) {
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exitCode = 1;
  return status === 0;
}

function test(fork, files) {
  const present = files.filter((file) => existsSync(join(root, file)));
  if (present.length > 0) run('node_modules/prettier/bin/prettier.cjs', '--check', '--ignore-unknown', ...present);
  // One compiler for all takes a second where little differs; one for each package takes a minute.
  if (!run('tools/build.mjs')) return;
  const differs = (folder) => files.some((file) => file.startsWith(`${folder}/`));
  const leftOut = values.programs ? [] : globSync('apps/*', { cwd: root }).filter((folder) => !differs(folder));
  run(
    ...['node_modules/nx/dist/bin/nx.js', 'affected', '--targets=lint,test,e2e', `--base=${fork}`],
    ...['--excludeTaskDependencies', ...leftOut.map((folder) => `--exclude=directory:${folder}`)],
  );
  const tests = allTasks().filter(({ args }) => present.includes(args.at(-1)));
  if (tests.length > 0) run('tools/test/run.mjs', ...tests.map(({ name }) => name));
  if (leftOut.length > 0)
    console.log(`only built: ${leftOut.join(', ')}; "-- --programs" runs their lint and specs, too`);
}

const [fork] = git('merge-base', values.base, 'HEAD');
const files = [
  ...git('diff', '--name-only', '--no-renames', fork),
  ...git('ls-files', '--others', '--exclude-standard'),
];
if (files.length === 0) console.log(`nothing differs from ${values.base}`);
else test(fork, files);
