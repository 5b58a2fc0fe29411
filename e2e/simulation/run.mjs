/** The command line of `npm run test:simulation`. */
import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import * as fc from 'fast-check';
import { Coverage } from './coverage.mjs';
import { Sequences } from './sequences.mjs';
import { simulate } from './simulation.mjs';
import { formatStep, parseSteps } from './steps.mjs';
import { Violation } from './violation.mjs';

const USAGE = `npm run test:simulation -- [OPTION…]

  --seed=N         the first seed; default: a random one
  --seeds=N        how many; default: 10, or no limit with --minutes
  --minutes=N      starts no further seed after that time
  --length=N       the steps of each seed; default: 200
  --shrink=SECONDS how long to look for a shorter sequence that fails; default: 120
  --keep-going     tries further seeds after a failure
  --steps=TEXT     runs these steps, separated by semicolons or line breaks
  --real           runs the shipped program and PostgreSQL, in real time
  --pairs          prints which features have met which disturbances
  --trace          prints each step`;

const MEMORY_FOLDER = '/dev/shm';
const FLAGS = ['keep-going', 'real', 'pairs', 'trace', 'help'];
const NUMBERS = ['seed', 'seeds', 'minutes', 'length', 'shrink'];

function readOptions() {
  const { values } = parseArgs({
    options: {
      ...Object.fromEntries(FLAGS.map((name) => [name, { type: 'boolean' }])),
      ...Object.fromEntries([...NUMBERS, 'steps'].map((name) => [name, { type: 'string' }])),
    },
  });
  for (const name of NUMBERS.filter((each) => each in values)) {
    if (!/^\d{1,10}$/.test(values[name])) throw new Error(`--${name}: expected a whole number, got "${values[name]}"`);
    values[name] = Number(values[name]);
  }
  if (values.length === 0) throw new Error('--length: expected at least one step');
  const steps = values.steps === undefined ? undefined : parseSteps(values.steps);
  if (steps?.length === 0) throw new Error('--steps: expected at least one step');
  const seed = Math.floor(Math.random() * 1e9);
  const defaults = { seed, seeds: values.minutes ? Infinity : 10, minutes: Infinity, length: 200, shrink: 120 };
  return { ...defaults, ...values, steps };
}

const coverage = new Coverage();
const totals = { passed: 0, failed: 0 };

function run(steps, options, more) {
  const onStep = options.trace
    ? (step) => console.log(`${process.uptime().toFixed(2)} ${formatStep(step)}`)
    : undefined;
  return simulate(steps, { coverage, onStep, isReal: options.real, ...more });
}

const kindOf = (error) =>
  error instanceof Violation ? `${error.invariant} ${error.subject}` : error.message.split(':')[0];

function printFailure({ seed, steps, error, folders }, options) {
  totals.failed++;
  const flags = ['real', 'strict'].filter((name) => options[name]).map((name) => `--${name} `);
  console.log(`✖ seed ${seed}: ${error instanceof Violation ? error.message : error.stack}`);
  console.log(`  logs: ${folders.join(' ')}`);
  console.log(
    `  npm run test:simulation -- ${flags.join('')}--seed=${seed} --steps='\n${steps.map(formatStep).join('\n')}'`,
  );
}

/** Runs the sequence of a seed. If it fails, shorter ones count only if they break the same invariant. */
async function searchSeed(seed, sequences, options) {
  let failure;
  const property = fc.property(sequences, async (steps) => {
    if (failure && performance.now() > failure.shrinksUntilMs) return true;
    const { error, replay, folders } = await run(steps, options, { seed, keepsLogs: !failure }).catch((cause) => ({
      // fast-check would keep it to itself, and the seed would count as passed.
      error: cause,
      replay: steps,
      folders: [],
    }));
    if (!error || (failure && kindOf(error) !== kindOf(failure.error))) return true;
    sequences.failedWith(steps, replay);
    failure ??= { seed, folders, shrinksUntilMs: performance.now() + options.shrink * 1000 };
    Object.assign(failure, { error, steps: replay });
    return false;
  });
  await fc.assert(property, { seed, numRuns: 1, noDefaultPlugins: true });
  return failure;
}

async function search(options) {
  const sequences = new Sequences({ length: options.length, isReal: options.real });
  for (
    let seed = options.seed;
    seed < options.seed + options.seeds && process.uptime() < options.minutes * 60;
    seed++
  ) {
    const failure = await searchSeed(seed, sequences, options);
    if (failure) printFailure(failure, options);
    else totals.passed++;
    if (failure && !options['keep-going']) return;
  }
}

async function runSteps({ steps, seed, ...options }) {
  const { error, replay, folders } = await run(steps, options, { seed, keepsLogs: true });
  if (error) printFailure({ seed, steps: replay, error, folders }, options);
  else totals.passed++;
}

async function main() {
  const options = readOptions();
  if (options.help) return console.log(USAGE);
  // The simulated time runs on while a node waits for its disk.
  if (!options.real && existsSync(MEMORY_FOLDER)) process.env.TMPDIR ??= MEMORY_FOLDER;
  await (options.steps ? runSteps(options) : search(options));
  if (options.pairs)
    console.log(`${coverage.describePairs()}\nnever succeeded: ${coverage.unreachedActions.join(', ') || 'none'}`);
  for (const name of coverage.futileActions) {
    totals.failed++;
    console.log(`✖ ${name} has never succeeded, so nothing has checked it`);
  }
  const seconds = process.uptime();
  const rate = (coverage.steps / seconds).toFixed(0);
  console.log(`${coverage.steps} steps in ${coverage.runs} runs and ${seconds.toFixed(0)} s: ${rate} a second`);
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
  process.exitCode = totals.failed === 0 && totals.passed > 0 ? 0 : 1;
}

await main();
