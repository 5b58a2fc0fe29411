/**
 * Builds, then runs all tests side by side: `run.mjs [--lanes=N] [--quick] [NAME…]`. A name is that of a task (`cluster/failover`) or of a
 * step of several (`cluster`). Prints a line for each task, with how long it took and how much of that a processor was busy, and the
 * end of what failed; the last line is "N passed, N failed".
 */
import { spawn, spawnSync } from 'node:child_process';
import { appendFileSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isLong } from '../../e2e/harness/long.mjs';
import { countsOf } from './counts.mjs';
import { excerptOf } from './excerpt.mjs';
import { runInLanes } from './lanes.mjs';
import { REQUIREMENTS, missingOf, packagesFor } from './requirements.mjs';
import { mayTryAgain } from './second-try.mjs';
import { LONG_VARIABLES, QUICK, allTasks, root } from './tasks.mjs';

const options = { lanes: { type: 'string' }, quick: { type: 'boolean' } };
const { values, positionals: names } = parseArgs({ options, allowPositionals: true });
/** Most tests wait for most of their time. While the processors are idle there are more. */
const lanes = Number(values.lanes ?? 2 * availableParallelism());
const BUILD = { name: 'build', args: ['tools/build.mjs'], limitSeconds: 900 };
const TAIL_LINES = Number(process.env.TAIL_LINES ?? 80);
const REPEATED_LINES = 12;
/** What runs then is ended, and the rest does not begin: a run that says what hung is worth more than one that somebody has to end. */
const WHOLE_LIMIT_SECONDS = isLong ? 20_000 : 5200;
/** A file that failed, and says nothing for so long, waits for what a broken test left open. */
const SILENCE_MS = 60_000;
/** How long what is to end may take to end what it started. */
const FAREWELL_MS = 10_000;

const logs = mkdtempSync(join(tmpdir(), 'coffer-test-'));
/** What one task builds for others, too (e2e/containers/built.mjs). */
const shared = mkdtempSync(join(logs, 'shared-'));
const running = new Set();
const begunMs = performance.now();

/** Signals a task and all that it started. */
function signalGroup({ pid }, signal) {
  try {
    process.kill(-pid, signal);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

process.on('exit', () => {
  for (const child of running) signalGroup(child, 'SIGTERM');
  rmSync(logs, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));

const total = { passed: 0, failed: 0, skipped: 0 };
const missing = missingOf(REQUIREMENTS);
/** What failed without a failed assertion. It is tried once more, alone, unless it is so much that load is not the reason. */
const toTryAgain = [];
const TRIED_AGAIN_MAX = 6;
const triedAgain = [];
/** The end of the output of each task that has failed, by its name. */
const failures = new Map();
/** Processor time of all children that have ended, in seconds. */
function processorSeconds() {
  if (process.platform !== 'linux') return NaN;
  // after the name: cutime and cstime, in ticks of 10 ms
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}
/** The shell that became this process may have installed something before. */
const installedSeconds = processorSeconds();
let usedSeconds = installedSeconds;

const seconds = (sinceMs) => Math.round((performance.now() - sinceMs) / 1000);

/** Ends a task that takes too long, or failed and hangs. @returns a function that calls it off */
function endInTime(child, limitSeconds, log) {
  const spawnedMs = performance.now();
  const endMs = Math.min(spawnedMs + limitSeconds * 1000, begunMs + WHOLE_LIMIT_SECONDS * 1000);
  const hangs = () => Date.now() - statSync(log).mtimeMs > SILENCE_MS && /^\s*✖/m.test(readFileSync(log, 'utf8'));
  let last;
  const timer = setInterval(() => {
    if (performance.now() < endMs && !hangs()) return;
    clearInterval(timer);
    const { stdout } = spawnSync('ps', ['-o', 'pid,ppid,etime,args', '--forest', '-g', String(child.pid)]);
    const left = String(stdout).replace(/^(.{200}).*/gm, '$1…');
    appendFileSync(log, `\nended after ${seconds(spawnedMs)} s, when these still ran:\n${left}`);
    signalGroup(child, 'SIGTERM');
    last = setTimeout(() => signalGroup(child, 'SIGKILL'), FAREWELL_MS);
  }, 5000);
  return () => {
    clearInterval(timer);
    clearTimeout(last);
  };
}

function exitOf({ args, limitSeconds }, log) {
  const output = openSync(log, 'a');
  // a group of its own, to end with all that it started
  const child = spawn(process.execPath, args, {
    cwd: root,
    // Many programs of tests are written in Go: with more room they collect garbage less often, a tenth of their work.
    // No AWS client of a test may ask a metadata address.
    env: {
      GOGC: '400',
      ...(isLong && LONG_VARIABLES),
      ...process.env,
      AWS_EC2_METADATA_DISABLED: 'true',
      FORCE_COLOR: '0',
      COFFER_TEST_SHARED: shared,
    },
    stdio: ['ignore', output, output],
    detached: true,
  });
  closeSync(output);
  if (child.pid) running.add(child);
  return new Promise((resolve) => {
    child.once('error', (error) => resolve({ exit: error.message, busySeconds: 0 }));
    const callOff = child.pid ? endInTime(child, limitSeconds, log) : () => {};
    child.once('exit', (code, signal) => {
      callOff();
      running.delete(child);
      const before = usedSeconds;
      usedSeconds = processorSeconds();
      resolve({ exit: code ?? signal, busySeconds: usedSeconds - before });
    });
  });
}

/** The document and the specs skip their parts one by one. */
function missingFor({ name, args }) {
  const file = args.findLast((arg) => arg.startsWith('e2e/'));
  return file === undefined || name === 'document' ? [] : packagesFor(join(root, file), missing, args);
}

/** @param again whether it failed before, and runs alone now */
async function run(task, again = false) {
  const { name } = task;
  const taskBegunMs = performance.now();
  if (taskBegunMs - begunMs > WHOLE_LIMIT_SECONDS * 1000) {
    total.failed++;
    console.log(`${name.padEnd(30)} did not begin within ${WHOLE_LIMIT_SECONDS} s`);
    return;
  }
  const needed = missingFor(task);
  if (needed.length > 0) {
    total.skipped++;
    console.log(`${name.padEnd(30)} skipped: needs ${needed.join(' ')}`);
    return;
  }
  const log = join(logs, name.replaceAll('/', '-') + (again ? '-again' : ''));
  const { exit, busySeconds } = await exitOf(task, log);
  const text = readFileSync(log, 'utf8');
  const { passed, failed, skipped, remarks } = countsOf(text, exit);
  if (!again) total.skipped += skipped;
  if (failed > 0 && !again && mayTryAgain(name, text)) toTryAgain.push({ task, passed, failed });
  total.passed += passed;
  total.failed += failed;
  const counts = `${String(passed).padStart(5)} passed ${String(failed).padStart(4)} failed`;
  const times = `${String(seconds(taskBegunMs)).padStart(5)} s, busy ${busySeconds.toFixed(1).padStart(5)} s`;
  console.log(`${name.padEnd(30)} ${counts} ${times}`);
  for (const remark of remarks) console.log(`    ${remark}`);
  failures.delete(name);
  if (failed === 0) return;
  failures.set(name, text.trimEnd().split('\n'));
  show(`${name}: the end of its output`, failures.get(name).slice(-TAIL_LINES));
}

function show(title, lines) {
  console.log(`---- ${title}\n${lines.join('\n')}\n----`);
}

const tasks = [BUILD, ...(values.quick ? QUICK : allTasks())];
const isNamed = (task, name) => task.name === name || task.name.startsWith(`${name}/`);
const strange = names.find((name) => !tasks.some((task) => isNamed(task, name)));
if (strange) throw new Error(`no test is named ${strange}; there are:\n${tasks.map(({ name }) => name).join('\n')}`);
const wanted = tasks.filter((task) =>
  names.length === 0 ? isLong || !task.isLongOnly : names.some((name) => isNamed(task, name)),
);

if (wanted.includes(BUILD)) await run(BUILD);
// without it nothing else makes sense
if (total.failed === 0)
  await runInLanes(
    wanted.filter((task) => task !== BUILD),
    lanes,
    (task) => run(task),
  );
if (toTryAgain.length <= TRIED_AGAIN_MAX)
  for (const { task, passed, failed } of toTryAgain) {
    total.passed -= passed;
    total.failed -= failed;
    const before = total.failed;
    await run(task, true);
    if (total.failed === before) triedAgain.push(task.name);
  }
// A CI may keep no more than the last lines of an hour's output.
for (const [name, lines] of failures) show(`${name} failed`, excerptOf(lines, REPEATED_LINES));
if (failures.size > 0) console.log(`failed: ${[...failures.keys()].join(', ')}`);
if (triedAgain.length > 0) console.log(`passed only alone, at the second try: ${triedAgain.join(', ')}`);
console.log(
  `${seconds(begunMs)} s in ${lanes} to ${2 * lanes} lanes, busy ${(usedSeconds - installedSeconds).toFixed(0)} s`,
);
const leftOut = tasks.filter((task) => !wanted.includes(task)).map(({ name }) => name);
if (names.length === 0 && leftOut.length > 0) console.log(`only in npm run test:long: ${leftOut.join(', ')}`);
const lacking = missing.flatMap(({ packages }) => packages).join(' ');
if (total.skipped > 0) console.log(`${total.skipped} skipped${lacking && `; not installed: ${lacking}`}`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exit(total.failed === 0 && total.passed > 0 ? 0 : 1);
