/** `npm run test:lifetime`. README.md describes the options. */
import { parseArgs } from 'node:util';
import { noMounts } from '../harness/own-logs.mjs';
import { latestRelease, releaseOf } from '../releases/releases.mjs';
import { POSSIBLE_PAIRS, missingPairs } from './coverage.mjs';
import { runLifetime } from './lifetime.mjs';
import { canOccur } from './order.mjs';
import { SEEDS_PER_SET, describeStep, eventsOf, planOf } from './plan.mjs';
import { shrink } from './shrink.mjs';

const OPTIONS = {
  seed: { type: 'string' },
  steps: { type: 'string' },
  events: { type: 'string' },
  release: { type: 'string' },
  jobs: { type: 'string', default: '2' },
  shrink: { type: 'string', default: '10' },
  list: { type: 'boolean', default: false },
};

/** @param {string} text such as `1,4-6` @returns {number[]} */
function numbersOf(option, text) {
  return text.split(',').flatMap((range) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
    if (!(last - first >= 0)) throw new Error(`--${option}: expected numbers and ranges, such as 1,4-6`);
    return Array.from({ length: last - first + 1 }, (_, at) => Number(first) + at);
  });
}

function countOf(option, text, least) {
  if (!/^\d+$/.test(text) || Number(text) < least)
    throw new Error(`--${option}: expected a whole number from ${least}`);
  return Number(text);
}

function withSteps(plan, numbers) {
  const steps = plan.steps.filter(({ number }) => numbers.includes(number));
  if (steps.length < new Set(numbers).size)
    throw new Error(`--steps: seed ${plan.seed} has steps 1 to ${plan.steps.length}`);
  if (!canOccur(eventsOf({ steps }))) throw new Error('--steps: these events cannot occur in this order');
  return { ...plan, steps };
}

function readOptions() {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.release && releaseOf(values.release) !== latestRelease)
    throw new Error(`--release: expected the latest release, ${latestRelease.id}`);
  if (noMounts && !values.list)
    throw new Error('the lifetime test needs Linux and root, to give each node its own audit directory');
  const plans = numbersOf('seed', values.seed ?? (values.events ? '1' : `1-${SEEDS_PER_SET}`))
    .map((seed) => planOf(seed, values.events?.split(',')))
    .map((plan) => (values.steps ? withSteps(plan, numbersOf('steps', values.steps)) : plan));
  return { ...values, plans, jobs: countOf('jobs', values.jobs, 1), shrink: countOf('shrink', values.shrink, 0) };
}

const describePlan = ({ seed, strict, steps }) =>
  `seed ${seed}${strict ? ' (strict)' : ''}: ${steps.map(describeStep).join(', ')}`;

function printCoverage(plans) {
  const missing = missingPairs(plans.map(eventsOf));
  const events = plans.flatMap(eventsOf).length;
  console.log(
    `${events} events cover ${POSSIBLE_PAIRS.length - missing.length} of ${POSSIBLE_PAIRS.length} ordered pairs`,
  );
  if (missing.length > 0 && plans.length > SEEDS_PER_SET / 2) console.log(`not covered: ${missing.join(', ')}`);
}

async function printFailure(plan, { error, rule, steps, folder }, { release, events, shrink: runsMax }) {
  console.log(`FAILED ${describePlan({ ...plan, steps })}\n${error.stack}\nlogs: ${folder}`);
  if (steps.length === 0) return;
  const fails = async (candidate) =>
    (await runLifetime({ ...plan, steps: candidate }, { release, keepsLogs: false }))?.rule === rule;
  const shortest = await shrink(steps, fails, runsMax);
  const flags = Object.entries({
    seed: plan.seed,
    events,
    steps: shortest.map(({ number }) => number).join(),
    release,
  });
  console.log(`shortest failing sequence of ${describePlan({ ...plan, steps: shortest })}`);
  console.log(
    `  npm run test:lifetime -- ${flags.flatMap(([name, value]) => (value ? `--${name}=${value}` : [])).join(' ')}`,
  );
}

async function runAll(options) {
  const { plans, jobs, release } = options;
  const queue = plans.values();
  const passed = [];
  const runQueue = async () => {
    for (const plan of queue) {
      const startMs = Date.now();
      const onStep = (step) =>
        console.log(`seed ${plan.seed}: ok ${describeStep(step)} (${Math.round((Date.now() - startMs) / 1000)} s)`);
      const failure = await runLifetime(plan, { release, onStep });
      if (failure) await printFailure(plan, failure, options);
      else passed.push(plan);
      console.log(`seed ${plan.seed} ${failure ? 'failed' : 'passed'}`);
    }
  };
  await Promise.all(Array.from({ length: jobs }, runQueue));
  printCoverage(passed);
  console.log(`${passed.length} passed, ${plans.length - passed.length} failed`);
  return passed.length === plans.length;
}

let options;
try {
  options = readOptions();
} catch (error) {
  console.error(error.message);
  process.exit(2);
}
if (options.list) {
  for (const plan of options.plans) console.log(describePlan(plan));
  printCoverage(options.plans);
} else process.exit((await runAll(options)) ? 0 : 1);
