/** One run of tasks, with its report. */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { root } from '../install-packages.mjs';
import { countsOf } from './counts.mjs';
import { excerptOf } from './excerpt.mjs';
import { describeUnmet, unmetBy } from './requirements.mjs';
import { schedule } from './scheduler.mjs';
import { withSetup } from './selection.mjs';
import { argumentsOf, environmentOf } from './task-command.mjs';
import { runProcess } from './task-process.mjs';

/** @typedef {import('./manifest.mjs').Task} Task */

const LOGS = join(root, 'dist/test-logs');

export class TestRun {
  #total = { passed: 0, failed: 0, skipped: 0 };
  /** The output of each failed task, by its name. */
  #failures = new Map();
  #manifest;
  #options;

  /**
   * @param {import('./manifest.mjs').Manifest} manifest
   * @param {object} [options]
   * @param {number} [options.cores]
   * @param {number} [options.seed] added to each test's fixed seed
   * @param {boolean} [options.isStrict] an unlisted skip is a failure
   * @param {boolean} [options.isLong] its tests assert durations, so tasks run one at a time
   * @param {string} [options.namePattern] for the tests of `e2e`
   * @param {boolean} [options.countsSetup] no test is due: only set-up was named, or all have passed before
   * @param {object} [options.variables] for all tasks
   * @param {(task: Task, seconds: number) => void} [options.onPass]
   */
  constructor(manifest, { cores = availableParallelism(), seed = 0, ...options } = {}) {
    const scratch = mkdtempSync(join(tmpdir(), 'coffer-test-'));
    // Some tests run programs as another user.
    chmodSync(scratch, 0o711);
    process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
    mkdirSync(LOGS, { recursive: true });
    this.#manifest = manifest;
    this.#options = { ...options, cores, seed, scratch };
  }

  /** Runs tasks after their set-up. @param {Task[]} tasks @returns {Promise<boolean>} whether nothing has failed so far */
  async run(tasks) {
    const unmet = unmetBy(tasks);
    const runnable = [];
    for (const task of tasks) {
      const missing = task.needs.filter((need) => unmet.includes(need));
      if (missing.length === 0) runnable.push(this.#options.isLong ? { ...task, cores: Infinity } : task);
      else this.#leaveOut(task, `needs ${describeUnmet(missing)}`, task.tier !== 'optional');
    }
    await schedule(withSetup(this.#manifest, runnable), this.#options.cores, async (task) => {
      const broken = task.after.filter((name) => this.#failures.has(name));
      if (broken.length > 0) this.#leaveOut(task, `${broken.join(', ')} failed`, true);
      else await this.#runTask(task);
    });
    return this.#total.failed === 0;
  }

  #leaveOut({ name }, reason, isFailure) {
    this.#total[isFailure ? 'failed' : 'skipped']++;
    if (isFailure) this.#failures.set(name, [reason]);
    console.log(`${name.padEnd(42)} ${isFailure ? 'FAILED' : 'skipped'}: ${reason}`);
  }

  async #runTask(task) {
    const { isLong, isStrict, onPass } = this.#options;
    const log = join(LOGS, `${task.name.replaceAll('/', '-')}.log`);
    writeFileSync(log, '');
    const { exit, seconds, cpuSeconds } = await runProcess(argumentsOf(task, this.#options), {
      env: environmentOf(task, this.#options),
      log,
      limitSeconds: isLong ? 7200 : 600 + 4 * task.seconds,
    });
    const output = readFileSync(log, 'utf8');
    const { passed, failed, skipped, problems } = countsOf(task, output, exit, isStrict);
    // Set-up is no test.
    if (task.tier !== 'setup' || this.#options.countsSetup) this.#total.passed += passed;
    this.#total.failed += failed;
    this.#total.skipped += skipped.length;
    const pad = (number) => number.toFixed(0).padStart(5);
    const cpu = Number.isNaN(cpuSeconds) ? '' : `${pad(cpuSeconds)} s CPU`;
    console.log(`${task.name.padEnd(42)}${pad(passed)} passed${pad(failed)} failed${pad(seconds)} s${cpu}`);
    for (const what of skipped) console.log(`    skipped: ${what}`);
    if (failed === 0) return onPass?.(task, seconds);
    const lines = [...problems, ...excerptOf(output.split('\n'), 60)];
    this.#failures.set(task.name, [...problems, ...excerptOf(output.split('\n'), 15)]);
    console.log(`---- ${relative(root, log)}\n${lines.join('\n')}\n----`);
  }

  /** Prints the summary. @param {string[]} notes @returns {boolean} whether tests ran, and none failed */
  finish(notes) {
    // A CI may keep only the last lines.
    for (const [name, lines] of this.#failures) console.log(`---- ${name} failed\n${lines.join('\n')}\n----`);
    for (const note of notes) console.log(note);
    const names = [...this.#failures.keys()].join(' ');
    const { cores, seed, isLong } = this.#options;
    if (names) console.log(`to repeat what failed: npm test -- ${isLong ? '--long ' : ''}--seed=${seed} ${names}`);
    const { passed, failed, skipped } = this.#total;
    console.log(`${process.uptime().toFixed(0)} s on ${cores} cores`);
    console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
    return failed === 0 && passed > 0;
  }
}
