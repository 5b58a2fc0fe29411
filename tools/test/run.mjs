/** The command line of `npm test`. */
import { parseArgs } from 'node:util';
import { git, hasCommit } from '../git.mjs';
import { root } from '../install-packages.mjs';
import { committedFiles, coveringTasks } from './covering-tasks.mjs';
import { readManifest, recordCost, subjectOf } from './manifest.mjs';
import { resumeProgress, saveProgress } from './progress.mjs';
import { REQUIREMENTS, installFor } from './requirements.mjs';
import { costOf, namedTasks, ofShare, ofTier, shareOfCommit, withSetup } from './selection.mjs';
import { TestRun } from './test-run.mjs';

/** @typedef {import('./manifest.mjs').Task} Task */

const USAGE = `npm test -- [OPTION…] [NAME…]

Builds, then runs the fast tier, or the tasks, subjects and tiers that are named.

  --ci           the core, tasks that cover the change, and the share of the rotating tier whose turn it is
  --base=COMMIT  for --ci, where the change begins; default: a day before the last commit
  --share=N      only that share; with --ci, in place of the one whose turn it is
  --all          all tasks, with a new seed; resumes an unfinished run
  --long         --all, with more repetition and large sizes
  --seed=N       is added to each test's fixed seed; default: COFFER_TEST_SEED
  --without=NEED leaves out the tasks with that requirement
  --test-name-pattern=REGEX  only those tests of the named e2e tasks
  --cores=N      default: those of this machine
  --no-build     uses the last build
  --record       writes the time of each task that passes into the manifest
  --list         only prints the tasks
  --install      only installs their Debian packages; default: those of all tasks`;

const FLAGS = ['ci', 'all', 'long', 'no-build', 'record', 'list', 'install', 'help'];
const NUMBERS = { share: 1, seed: 0, cores: 1 };
/** All variables of the tests, except those that say where something is. */
const OVERRIDES =
  /^(COFFER_(?!(TUTORIAL|LIMBO|REFERENCE|KUBELET|WYCHEPROOF|CONSUL|TEST_SEED)$)|SIM_|REPLICATION_SEEDS$)/;

function readOptions() {
  const { values, positionals: names } = parseArgs({
    allowPositionals: true,
    options: {
      ...Object.fromEntries(FLAGS.map((name) => [name, { type: 'boolean' }])),
      ...Object.fromEntries(Object.keys(NUMBERS).map((name) => [name, { type: 'string' }])),
      'test-name-pattern': { type: 'string' },
      base: { type: 'string' },
      without: { type: 'string', multiple: true, default: [] },
    },
  });
  values.seed ??= process.env.COFFER_TEST_SEED;
  if (values['test-name-pattern'] && names.length === 0) throw new Error('--test-name-pattern: name the tasks');
  for (const [name, least] of Object.entries(NUMBERS)) {
    if (values[name] === undefined) continue;
    if (!/^\d{1,9}$/.test(values[name]) || Number(values[name]) < least)
      throw new Error(`--${name}: expected a whole number from ${least}, got "${values[name]}"`);
    values[name] = Number(values[name]);
  }
  const unknown = values.without.find((need) => !Object.hasOwn(REQUIREMENTS, need));
  if (unknown !== undefined) throw new Error(`--without: unknown requirement "${unknown}"`);
  if (values.base !== undefined && !(values.ci && hasCommit(root, values.base)))
    throw new Error(`--base: expected --ci and a commit, got "${values.base}"`);
  const hasShare = values.ci || values.share !== undefined;
  const all = values.all || values.long;
  if (hasShare && (all || names.length > 0)) throw new Error('--ci and --share take no names, --all or --long');
  if (all && values.record) throw new Error('--record changes the source, which --all forbids: name the tiers');
  if (all && values['no-build']) throw new Error('--no-build: --all and --long always build');
  return { ...values, hasShare, all, names };
}

/** @returns {Task[]} */
function select(manifest, { names, ci, base, hasShare, share, all, install }) {
  if (names.length > 0) return namedTasks(manifest, names);
  if (!hasShare) return ofTier(manifest, 'fast', ...(all || install ? ['core', 'rotating', 'optional'] : []));
  share ??= shareOfCommit(manifest, Number(git(root, 'rev-list', '--count', 'HEAD')));
  console.log(`share ${share} of ${manifest.shares.length}`);
  if (!ci) return ofShare(manifest, share);
  const due = [...ofTier(manifest, 'core'), ...ofShare(manifest, share)];
  const { tasks, further } = coveringTasks(manifest, committedFiles(root, base), due);
  console.log(
    `the core, and ${tasks.length} of the ${tasks.length + further.length} other tasks that cover the change`,
  );
  return [...due, ...tasks];
}

/** @param {Task[]} tasks @returns {string[]} */
function describeLeftOut(tasks) {
  const commands = { core: '.ci/run', rotating: 'npm run test:all', optional: 'npm run test:all' };
  return Object.entries(commands).flatMap(([tier, command]) => {
    const own = tasks.filter((task) => task.tier === tier);
    const subjects = [...Map.groupBy(own, ({ name }) => subjectOf(name))].map(
      ([name, { length }]) => `${name} ${length}`,
    );
    return own.length === 0 ? [] : [`left out: ${own.length} ${tier} tasks (${command}): ${subjects.join(', ')}`];
  });
}

/** @returns {Promise<boolean>} whether they passed */
async function test(manifest, tasks, options) {
  const { all, long: isLong, names } = options;
  const progress = all ? resumeProgress(root, { isLong, seed: options.seed }) : undefined;
  const isResumable = all && names.length === 0;
  const override = isResumable && Object.keys(process.env).find((name) => OVERRIDES.test(name));
  if (override) throw new Error(`${override} may change what the tests check: unset it, or name the tasks`);
  const left = tasks.filter(({ name }) => !(isResumable && progress.passed.includes(name)));
  if (options.without.length > 0 && left.every(({ tier }) => tier === 'optional') && isResumable)
    throw new Error('--without: these tasks have passed: leave it out to run the rest, or give another --seed');
  const seed = progress?.seed ?? options.seed;
  const notes = all ? [`seed ${seed}; ${tasks.length - left.length} of ${tasks.length} tasks passed before`] : [];
  for (const note of notes) console.log(note);
  const run = new TestRun(manifest, {
    seed,
    isLong,
    namePattern: options['test-name-pattern'],
    cores: options.cores,
    isStrict: Boolean(process.env.CI || options.hasShare || all),
    variables: isLong ? manifest.long : {},
    countsSetup: tasks.length > 0 && left.every(({ tier }) => tier === (isResumable ? 'optional' : 'setup')),
    onPass({ name }, seconds) {
      // The build's cost is that of a clean clone.
      if (options.record && name !== 'build') recordCost(name, seconds);
      if (!isResumable) return;
      progress.passed.push(name);
      saveProgress(root, progress);
    },
  });
  const isBuilt = options['no-build'] || (await run.run(namedTasks(manifest, ['build'])));
  if (isBuilt) await run.run(left.filter(({ name }) => name !== 'build'));
  if (options.without.length > 0) notes.push(`left out: all tasks that need ${options.without.join(' or ')}`);
  if (names.length === 0) notes.push(...describeLeftOut(manifest.tasks.filter((task) => !tasks.includes(task))));
  const hasPassed = run.finish(notes);
  if (isResumable && hasPassed && options.without.length === 0) saveProgress(root, { ...progress, isComplete: true });
  return hasPassed;
}

async function main() {
  const options = readOptions();
  if (options.help) return console.log(USAGE);
  const manifest = readManifest();
  const tasks = select(manifest, options).filter(({ needs }) => !needs.some((need) => options.without.includes(need)));
  if (options.list) {
    const all = withSetup(manifest, tasks);
    for (const { name, tier, seconds, needs } of all)
      console.log(`${name.padEnd(42)} ${tier.padEnd(8)} ${String(seconds).padStart(4)} s  ${needs.join(' ')}`);
    console.log(`about ${(costOf(all) / 60).toFixed(1)} minutes on two cores, after the build`);
  } else if (options.install) installFor(tasks);
  else process.exitCode = (await test(manifest, tasks, options)) ? 0 : 1;
}

await main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
