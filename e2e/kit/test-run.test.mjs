/** How the runner schedules tasks, and what it accepts as evidence. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { countsOf } from '../../tools/test/counts.mjs';
import { excerptOf } from '../../tools/test/excerpt.mjs';
import { needsLinux } from '../../tools/test/linux-only.mjs';
import { hasPassedAll, resumeProgress, saveProgress } from '../../tools/test/progress.mjs';
import { schedule } from '../../tools/test/scheduler.mjs';
import { argumentsOf } from '../../tools/test/task-command.mjs';
import { runProcess } from '../../tools/test/task-process.mjs';
import { TestRun } from '../../tools/test/test-run.mjs';
import { pause } from '../harness/program.mjs';

const folder = mkdtempSync(join(tmpdir(), 'coffer-runner-'));
after(() => rmSync(folder, { recursive: true }));

const TASK = {
  name: 'sample',
  tier: 'core',
  seconds: 1,
  cores: 1,
  needs: [],
  after: [],
  files: [],
  skips: [],
  env: {},
};

test('tasks claim a quarter more than the cores, or run alone, and wait for their set-up', async () => {
  const claims = [1, Infinity, 0.5, 2, 1, 0.5, 1, 1];
  const tasks = claims.map((cores, at) => ({ ...TASK, name: `t${at}`, cores, after: at % 2 ? [] : ['image'] }));
  const done = [];
  let [used, most] = [0, 0];
  await schedule([...tasks, { ...TASK, name: 'image', tier: 'setup' }], 4, async ({ name, cores, after }) => {
    assert.ok(after.every((setup) => done.includes(setup)));
    most = Math.max(most, (used += Math.min(cores, 5)));
    await pause(name === 'image' ? 20 : 2);
    used -= Math.min(cores, 5);
    done.push(name);
  });
  assert.deepEqual([most, done.length, new Set(done).size], [5, 9, 9]);
});

for (const [what, output, exit, passed, failed, fields] of [
  ['the last line counts', '1 passed, 1 failed\n7 passed, 0 failed\n', 0, 7, 0],
  ['a bad exit is a failure, whatever passed', '7 passed, 0 failed\n', 1, 7, 1],
  ['an exit code alone is no evidence', 'all is well\n', 0, 0, 1],
  ['except for a check', '', 0, 1, 0, { check: true }],
  ['a check can fail', '', 'SIGKILL', 0, 1, { check: true }],
  ['an unnamed skip is not listed', 'skipped: a\n7 passed, 0 failed, 3 skipped\n', 0, 7, 1, { skips: ['a '] }],
])
  test(`counts: ${what}`, () => {
    const counts = countsOf({ ...TASK, ...fields }, output.replace(': a', ': a test'), exit, true);
    assert.deepEqual([counts.passed, counts.failed], [passed, failed]);
  });

test('a test that needs Linux is skipped elsewhere, and fails CI if Linux skips it', () => {
  const output = `skipped: fills a disk (${needsLinux('/dev/full', 'darwin')})\n7 passed, 0 failed\n`;
  const failedOn = (platform, text = output) => countsOf(TASK, text, 0, true, platform).failed;
  assert.deepEqual([failedOn('darwin'), failedOn('linux'), needsLinux('/dev/full', 'linux')], [0, 1, false]);
  assert.equal(failedOn('darwin', output.replace('Linux', 'root')), 1);
});

const PASSING = "it('passes', () => {});";
const SKIPPED_SUITE = "describe('disks', { skip: 'needs root' }, () => it('fills', () => {}));";
const FAILS_ONCE = `const mark = import.meta.filename + '.ran';
  it('is flaky', () => { if (!fs.existsSync(mark)) { fs.writeFileSync(mark, ''); throw new Error('EADDRINUSE'); } });`;
const USES_AWK = "it('uses awk', () => void process.getBuiltinModule('child_process').execSync('awk BEGIN{}'));";

for (const [what, source, fields, isStrict, expected] of [
  ['a test that passes', PASSING, {}, true, /^1 passed, 0 failed$/m],
  ['a file without tests', '', {}, false, /it ran no test/],
  ['only a listed skip', SKIPPED_SUITE, { skips: ['disks'] }, true, /it ran no test/],
  ['an unlisted skip in CI', PASSING + SKIPPED_SUITE, {}, true, /does not list this skip: disks \(needs root\)/],
  ['an unlisted skip elsewhere', PASSING + SKIPPED_SUITE, {}, false, /^1 passed, 0 failed, 1 skipped$/m],
  ['a listed skip in CI', PASSING + SKIPPED_SUITE, { skips: ['disks'] }, true, /^1 passed, 0 failed, 1 skipped$/m],
  ['a test that is still to do', `${PASSING} it.todo('later');`, {}, true, /^1 passed, 1 failed$/m],
  ['a test that would pass a second try', FAILS_ONCE, {}, false, /^0 passed, 1 failed$/m],
  ['an unmet requirement in CI', PASSING, { needs: ['tutorial'] }, true, /FAILED: needs tutorial \(set COFFER_TUT/],
  [
    'an unmet requirement, before its set-up',
    PASSING,
    { needs: ['tutorial'], after: ['setup/broken'] },
    false,
    /^0 passed, 1 failed$/m,
  ],
  [
    'an optional task alone',
    PASSING,
    { needs: ['tutorial'], tier: 'optional' },
    true,
    /^0 passed, 0 failed, 1 skipped$/m,
  ],
  ['a failed set-up', PASSING, { after: ['setup/broken'] }, false, /FAILED: setup\/broken failed/],
  ['a fast task that uses a system package', USES_AWK, { tier: 'fast' }, true, /awk.*not found/],
])
  test(`a run with ${what}`, async (t) => {
    delete process.env.COFFER_TUTORIAL;
    const file = join(folder, 'sample.test.mjs');
    writeFileSync(file, `import fs from 'node:fs'; import { describe, it } from 'node:test'; ${source}`);
    const { mock } = t.mock.method(console, 'log', () => undefined);
    const run = new TestRun(
      { tasks: [{ ...TASK, name: 'setup/broken', tier: 'setup', run: '-e process.exit(1)' }] },
      { isStrict },
    );
    await run.run([{ ...TASK, ...fields, files: [file] }]);
    assert.equal(run.finish([]), expected.source.startsWith('^1 passed, 0 failed'));
    assert.match(mock.calls.map((call) => call.arguments[0]).join('\n'), expected);
  });

test('a long run starts one task at a time, with only the named tests', async (t) => {
  const file = join(folder, 'alone.test.mjs');
  writeFileSync(file, `import { it } from 'node:test'; ${PASSING} it('other', () => { throw new Error(); });`);
  t.mock.method(console, 'log', () => undefined);
  const order = [];
  // A task's variables are read when it starts.
  const env = {
    get STARTED() {
      return String(order.push('start'));
    },
  };
  const run = new TestRun({ tasks: [] }, { isLong: true, namePattern: 'passes', onPass: () => order.push('pass') });
  await run.run(['sample', 'sample-2'].map((name) => ({ ...TASK, name, env, cores: 0.25, files: [file] })));
  assert.deepEqual(order, ['start', 'pass', 'start', 'pass']);
});

test('a task that hangs fails, even if it exits with 0 when it is stopped', async () => {
  const args = ['-e', "process.on('SIGTERM', () => process.exit(0)); setInterval(() => {}, 1000)"];
  const { exit } = await runProcess(args, { env: {}, log: join(folder, 'hang.log'), limitSeconds: 0 });
  assert.equal(exit, 'a timeout');
});

test("the run's seed is added to a task's, and a task can have its own network", () => {
  delete process.env.COFFER_PLANTED;
  const args = argumentsOf({ ...TASK, run: 'a.mjs --seed=100', needs: ['netns'] }, { seed: 7 });
  assert.deepEqual(args, ['e2e/harness/isolated.mjs', 'a.mjs', '--seed=107']);
});

test('test:all resumes with its seed until it is complete, or the source changes', () => {
  const begun = { ...resumeProgress(folder), passed: ['a'] };
  saveProgress(folder, begun);
  assert.deepEqual([resumeProgress(folder), hasPassedAll(folder)], [begun, false]);
  assert.deepEqual(resumeProgress(folder, { seed: begun.seed + 1 }).passed, []);
  assert.deepEqual(resumeProgress(folder, { isLong: true }).passed, []);
  saveProgress(folder, { ...begun, isComplete: true });
  assert.deepEqual([resumeProgress(folder).passed, hasPassedAll(folder)], [[], true]);
  assert.notEqual(resumeProgress(folder).seed, begun.seed);
  writeFileSync(join(folder, 'new.ts'), '');
  assert.equal(hasPassedAll(folder), false);
  assert.throws(() => saveProgress(folder, begun), /a file changed during the run/);
  saveProgress(folder, { ...resumeProgress(folder), passed: ['a'] });
  writeFileSync(join(folder, 'new.ts'), 'changed');
  assert.deepEqual(resumeProgress(folder).passed, []);
});

test('the summary shows the first failure of a task, or else its last lines', () => {
  const failure = (name) => ['', `✖ ${name}`, '    at Test.run (node:internal/test:1:1)', `  Error: ${name} failed`];
  const failures = [...failure('apply'), ...failure('destroy')];
  assert.deepEqual(excerptOf(['ℹ tests 5', '✖ failing tests:', ...failures], 2), ['✖ apply', '  Error: apply failed']);
  assert.deepEqual(excerptOf(failures, 2), ['✖ destroy', '  Error: destroy failed']);
});
