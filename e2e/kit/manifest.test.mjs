/** The test manifest: its rules, its budgets, and which tasks each command selects. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { planForChange } from '../../tools/test/change-plan.mjs';
import { coveringTasks } from '../../tools/test/covering-tasks.mjs';
import { checkManifest, readManifest } from '../../tools/test/manifest.mjs';
import { costOf, namedTasks, ofShare, ofTier, shareOfCommit, withSetup } from '../../tools/test/selection.mjs';
import { isWithin, sourceFiles } from '../../tools/test/source-files.mjs';
import { argumentsOf } from '../../tools/test/task-command.mjs';
import { node, root } from '../harness/program.mjs';

const manifest = readManifest();
const namesOf = (tasks) => tasks.map(({ name }) => name).sort();

test('the fast tier and each CI run fit their budgets', () => {
  const fast = costOf(ofTier(manifest, 'fast'));
  assert.ok(fast <= manifest.budgets.fast, `the fast tier takes ${fast} s`);
  for (const at of manifest.shares.keys()) {
    const cost = costOf(withSetup(manifest, [...ofTier(manifest, 'core'), ...ofShare(manifest, at + 1)]));
    assert.ok(cost <= manifest.budgets.ci, `the core and share ${at + 1} take ${cost} s`);
  }
  assert.ok(manifest.shares.length <= 8, 'a test would run too rarely');
});

test('each rotating task is in one share, and consecutive commits take the shares in turn', () => {
  const commitCounts = manifest.shares.map((_, at) => 1000 + at);
  const selected = commitCounts.flatMap((count) => ofShare(manifest, shareOfCommit(manifest, count)));
  assert.deepEqual(namesOf(selected), namesOf(ofTier(manifest, 'rotating')));
});

test('--share selects only its share', () => {
  const listed = (...options) => {
    const { stdout } = spawnSync(node, ['tools/test/run.mjs', '--list', ...options], { cwd: root, encoding: 'utf8' });
    return stdout.match(/^\S+(?= +(fast|core|rotating|optional) )/gm).sort();
  };
  const share = ofShare(manifest, 2);
  assert.deepEqual(listed('--share=2'), namesOf(share));
});

test('each directory of e2e is a subject, and each package has one that covers it', () => {
  const files = sourceFiles(root);
  const directories = new Set(files.filter((file) => isWithin(file, 'e2e')).map((file) => file.split('/')[1]));
  assert.deepEqual(new Set(Object.keys(manifest.subjects)), directories);
  const covered = Object.values(manifest.subjects).flat();
  const packages = files.filter((file) => /^(apps|libs)\/.*package\.json$/.test(file));
  assert.deepEqual(
    packages.filter((file) => !covered.some((path) => isWithin(file, path))),
    [],
  );
  assert.deepEqual(
    covered.filter((path) => !files.some((file) => isWithin(file, path))),
    [],
  );
});

for (const [fields, file, message] of [
  [{}, 'e2e/new/deep/b.test.mjs', /e2e\/new\/deep\/b.test.mjs has no tier/],
  [{}, 'apps/ui/src/b.spec.tsx', /b.spec.tsx has no tier/],
  [{ tier: 'weekly' }, '', /a\/b: tier: expected one of/],
  [{ seconds: undefined }, '', /a\/b: seconds:/],
  [{ cores: 0 }, '', /a\/b: cores:/],
  [{ need: ['root'] }, '', /unknown field "need"/],
  [{ needs: ['oracle'] }, '', /unknown requirement "oracle"/],
  [{ tier: 'fast', needs: ['root'] }, '', /the fast tier may need nothing/],
  [{ specs: ['libs/gone'] }, '', /libs\/gone does not exist/],
  [{ tests: ['b', 'gone'] }, '', /e2e\/a\/gone.test.mjs does not exist/],
])
  test(`rejects a manifest: ${message.source}`, () => {
    const tasks = { 'a/b': { tier: 'core', seconds: 1, ...fields } };
    assert.throws(() => checkManifest({ tasks }, ['e2e/a/b.test.mjs', file]), message);
  });

test("a subject's entry stands for its files that no other task runs", () => {
  const entry = { tier: 'rotating', seconds: 1 };
  const files = ['b', 'c', 'd', 'e'].map((name) => `e2e/a/${name}.test.mjs`);
  const listed = {
    'a/*': { ...entry, needs: ['root'] },
    'a/c': entry,
    'in-process/a/fast': { ...entry, tests: ['d'] },
  };
  const { tasks } = checkManifest({ tasks: listed }, files);
  assert.deepEqual(namesOf(tasks), ['a/b', 'a/c', 'a/e', 'in-process/a/fast']);
  assert.deepEqual(namesOf(tasks.filter(({ needs }) => needs.includes('root'))), ['a/b', 'a/e']);
});

test('CI adds changed tests first, then what covers the latest change, within its budget', () => {
  const entry = { tier: 'rotating', seconds: 20 };
  const files = ['a/one', 'a/two', 'b/one', 'c/one', 'c/two'].map((name) => `e2e/${name}.test.mjs`);
  const listed = { 'a/*': entry, 'b/*': entry, 'c/*': entry, 'specs/x': { ...entry, specs: ['libs/x'] } };
  const subjects = { a: ['libs/a'], b: ['libs/b'], c: [] };
  const plan = (covering, changed) => {
    const small = checkManifest({ tasks: listed, subjects, budgets: { covering } }, [...files, 'libs/x/src/x.spec.ts']);
    const { tasks, further } = coveringTasks(small, changed, namedTasks(small, ['a/two']));
    return [tasks, further].map((some) => some.map(({ name }) => name));
  };
  const changed = ['libs/b/src/b.ts', 'libs/x/src/x.ts', 'libs/a/src/a.ts', 'e2e/c/two.test.mjs'];
  assert.deepEqual(plan(20, changed), [
    ['c/two', 'b/one'],
    ['specs/x', 'a/one', 'c/one'],
  ]);
  assert.deepEqual(plan(1000, ['docs/a.md']), [[], []]);
});

test('a task runs the tests that it lists in one process, in their order', () => {
  const files = ['e2e/a/c.test.mjs', 'e2e/a/b.test.mjs'];
  const { tasks } = checkManifest(
    { tasks: { 'in-process/a/fast': { tier: 'fast', seconds: 1, tests: ['c', 'b'] } } },
    files,
  );
  assert.deepEqual(argumentsOf(tasks[0], { seed: 0 }).slice(-2), files);
});

test('a change runs its own specs whatever the budget, and names the other tasks that cover it', () => {
  const nodes = { audit: { data: { root: 'libs/core/audit' } }, cli: { data: { root: 'apps/cli' } } };
  const graph = { nodes, dependencies: { cli: [{ target: 'audit' }] } };
  const plan = (budget) => planForChange(manifest, graph, ['libs/core/audit/src/index.ts'], budget);
  const { tasks, further } = plan(0);
  assert.deepEqual(namesOf(tasks), ['specs/core']);
  assert.ok(tasks[0].files.every((file) => isWithin(file, 'libs/core/audit')));
  const among = (some) => ['audit/search', 'specs/apps', 'pki/acme'].filter((name) => namesOf(some).includes(name));
  assert.deepEqual(among(further), ['audit/search', 'specs/apps']);
  assert.deepEqual(among(plan(Infinity).tasks), ['specs/apps']);
});

test('the command line names what is wrong', () => {
  for (const [argument, message] of [
    ['cluster/nothing', /no task is named "cluster\/nothing"/],
    ['--cores=0', /--cores: expected a whole number from 1/],
    ['--base=HEAD', /--base: expected --ci and a commit/],
    ['--share=999', /--share: expected a number from 1 to/],
  ]) {
    const { status, stderr } = spawnSync(node, ['tools/test/run.mjs', '--list', argument], { cwd: root });
    assert.match(String(stderr), message);
    assert.equal(status, 1);
  }
});
