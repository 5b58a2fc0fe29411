/** What `npm test` makes of what its tasks say, and what it runs side by side. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { countsOf } from '../../tools/test/counts.mjs';
import { excerptOf } from '../../tools/test/excerpt.mjs';
import { runInLanes } from '../../tools/test/lanes.mjs';
import { REQUIREMENTS, packagesFor } from '../../tools/test/requirements.mjs';
import { mayTryAgain } from '../../tools/test/second-try.mjs';
import { endToEnd } from '../../tools/test/tasks.mjs';
import { eventually, pause, root } from '../harness/program.mjs';

test('tasks fill the lanes in their order, and what is to run alone does', async () => {
  const tasks = ['a', 'alone', 'b', 'c', 'd', 'also alone'].map((name) => ({
    name,
    alone: name.includes('alone') ? 'it measures' : undefined,
  }));
  const running = new Set();
  const seen = [];
  const run = async ({ name }) => {
    running.add(name);
    seen.push([name, running.size]);
    await pause(name === 'a' ? 30 : 10);
    running.delete(name);
  };
  await runInLanes(tasks, 3, run, () => pause(1));
  assert.deepEqual(seen, [['a', 1], ['b', 2], ['c', 3], ['d', 3], ['alone', 1], ['also alone', 1]]); // prettier-ignore
});

test('while processors are idle, up to twice as many run', async () => {
  const tasks = Array.from({ length: 12 }, (_, number) => ({ number }));
  const ends = [];
  const run = () => new Promise((resolve) => ends.push(resolve));
  let isIdle = true;
  const done = runInLanes(tasks, 2, run, () => pause(1).then(() => isIdle));
  await eventually('four run', () => ends.length === 4);
  await pause(20);
  assert.equal(ends.length, 4);
  isIdle = false;
  for (const end of ends.slice(0, 4)) end();
  await pause(20);
  assert.equal(ends.length, 6);
  isIdle = true;
  await eventually('all have run', () => {
    for (const end of ends) end();
    return ends.length === tasks.length;
  });
  await done;
});

const RUNNER = ['ℹ tests 5', 'ℹ pass 2', 'ℹ fail 1', 'ℹ cancelled 1', 'ℹ skipped 0', 'ℹ todo 1', 'ℹ duration_ms 1.5'];

for (const [what, text, exit, passed, failed] of [
  ['its own line counts, the last of them', '1 passed, 1 failed\n7 passed, 0 failed\n', 0, 7, 0],
  ['a bad end is a failure, whatever passed', '7 passed, 0 failed\n', 1, 7, 1],
  ['so is a signal', '7 passed, 2 failed\n', 'SIGKILL', 7, 2],
  ['nothing said and a good end is one that passed', 'all is well\n', 0, 1, 0],
  ['nothing said and a bad end is one that failed', '', 'spawn ENOENT', 0, 1],
  ['what was cancelled or is to be done did not pass', RUNNER.join('\n'), 1, 2, 3],
  ['a file whose tests are all skipped passed none', 'ℹ pass 0\nℹ fail 0\nℹ cancelled 0\nℹ todo 0\n', 0, 0, 0],
])
  test(`counts: ${what}`, () => {
    const { passed: good, failed: bad } = countsOf(text, exit);
    assert.deepEqual([good, bad], [passed, failed]);
  });

test('what was skipped is said, with its reason', () => {
  const text =
    'skipped: no Go\n﹣ a node with a wrong clock (0.9ms) # faketime is not installed\nknown difference x\nmore\n';
  assert.deepEqual(countsOf(text, 0).remarks, text.trim().split('\n').slice(0, 3));
});

test('the summary shows the first failure of a task, or else its last lines', () => {
  const failure = (name) => ['', `✖ ${name}`, '    at Test.run (node:internal/test:1:1)', `  Error: ${name} failed`];
  const failures = [...failure('apply'), ...failure('destroy')];
  assert.deepEqual(excerptOf([...RUNNER, '✖ failing tests:', ...failures], 2), ['✖ apply', '  Error: apply failed']);
  assert.deepEqual(excerptOf(failures, 2), ['✖ destroy', '  Error: destroy failed']);
});

test('skipped tests are counted', () => {
  assert.equal(countsOf('7 passed, 0 failed, 3 skipped\n', 0).skipped, 3);
  assert.equal(countsOf(RUNNER.join('\n').replace('skipped 0', 'skipped 2'), 1).skipped, 2);
});

for (const [name, output, expected] of [
  ['cluster/quorum', 'Error: listen EADDRINUSE', true],
  ['cluster/quorum', 'Error: listen EADDRINUSE\nAssertionError [ERR_ASSERTION]: 403 !== 200', false],
  ['security/tokens', 'Error: listen EADDRINUSE', false],
  ['chaos/rounds', 'not linearizable', false],
  ['storage/rounds-on-etcd', 'not linearizable', false],
  ['document', 'FAIL', false],
])
  test(`${name} gets ${expected ? 'a' : 'no'} second try after ${JSON.stringify(output)}`, () => {
    assert.equal(mayTryAgain(name, output), expected);
  });

test('a test needs the packages of what it and its fixtures start', () => {
  const needs = (file, args) => packagesFor(join(root, file), REQUIREMENTS, args);
  assert.deepEqual(needs('libs/core/pipeline/src/lifecycle.spec.ts'), []);
  assert.ok(needs('libs/plugins/secrets/database/src/driver/driver.spec.ts').includes('redis-server'));
  assert.ok(needs('e2e/interface/looks.test.mjs').includes('chromium'));
});

test('tests with Vault or a browser get a network of their own', () => {
  const isIsolated = (name) => endToEnd(`e2e/${name}.test.mjs`)[0].endsWith('isolated.mjs');
  const names = ['vault/agent', 'interface/tasks', 'clients/passkey', 'kubernetes/load', 'cluster/failover'];
  assert.deepEqual(names.filter(isIsolated), names.slice(0, 3));
});
