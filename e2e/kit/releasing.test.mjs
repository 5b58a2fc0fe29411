/** The version, the list of releases, `npm run release:prepare`, and the workflows. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { buildDate } from '../../tools/build-date.mjs';
import { git, hasCommit } from '../../tools/git.mjs';
import { checkVersionNotReused, readReleases } from '../../tools/release/release-list.mjs';
import { outdatedCopies, versionOf } from '../../tools/release/version.mjs';
import { resumeProgress, saveProgress } from '../../tools/test/progress.mjs';
import { node, root } from '../harness/program.mjs';
import { ScratchRepository } from './scratch-repository.mjs';

describe('this checkout', () => {
  const releases = readReleases(root);
  const skip = !releases.some(({ commit }) => hasCommit(root, commit)) && 'no git history';

  it('has one version in the program, packages, chart, manifests and docs', () => {
    assert.deepEqual(outdatedCopies(root), []);
    const output = execFileSync(join(root, 'apps/cli/bin/coffer'), ['version', '-format=json']);
    assert.equal(JSON.parse(output).version, versionOf(root));
  });

  it('has a new version if the product has changed', { skip }, () => {
    assert.doesNotThrow(() => checkVersionNotReused(root));
  });

  it('lists releases in order, each with the version of its commit', { skip }, () => {
    for (const [index, { version, commit, format }] of releases.entries()) {
      const next = releases[index + 1] ?? { commit: 'HEAD', format };
      assert.equal(git(root, 'merge-base', commit, next.commit), commit);
      assert.ok(format <= next.format, version);
      const declared = git(root, 'grep', '-h', 'const COFFER_VERSION', commit, '--', '*version.ts');
      assert.equal(declared, `export const COFFER_VERSION = '${version}';`);
    }
  });
});

describe('release:prepare', () => {
  let repository;
  const head = () => git(repository.root, 'rev-parse', 'HEAD');
  const status = () => git(repository.root, 'status', '--porcelain');
  const prepare = (args, env) =>
    spawnSync(node, ['tools/release/prepare-release.mjs', ...args], {
      cwd: repository.root,
      encoding: 'utf8',
      env: { ...process.env, ...env },
    });
  const passAllTests = () => saveProgress(repository.root, { ...resumeProgress(repository.root), isComplete: true });
  function assertFails(args, message, env) {
    const result = prepare(args, env);
    assert.match(result.stderr, message);
    assert.equal(result.status, 1);
  }

  before(() => {
    repository = new ScratchRepository([
      ...['tools/release', 'tools/test', 'tools/git.mjs', 'libs/base/kernel/src/product-version.ts', 'releases.json'],
      ...['package.json', 'package-lock.json', 'helm/Chart.yaml', 'helm/values.yaml', 'deploy/compose.yaml'],
    ]);
    symlinkSync(join(root, 'node_modules'), join(repository.root, 'node_modules'));
    repository.write('.gitignore', 'node_modules\ndist\n');
    repository.write('CHANGELOG.md', '## Unreleased\n\n[Notes](docs/operations/upgrades.md#unreleased)\n');
    repository.write('docs/operations/upgrades.md', '## Unreleased\n\nFrom coffer:0.3.0\n');
    // The build and the writer take minutes, and have tests of their own.
    repository.write('tools/build.mjs', '');
    repository.write('e2e/harness/isolated.mjs', 'await import(`../../${process.argv[2]}`);');
    repository.write('libs/node/dist/version.js', 'export const DATA_FORMAT = 41, OTHER_FORMAT = 42;');
    repository.write(
      'e2e/releases/write.mjs',
      `import { cpSync } from 'node:fs';
      cpSync('releases.json', 'e2e/releases/testdata/seen.json');
      if (process.env.WRITER_FAILS) process.exit(1);`,
    );
    repository.commit();
  });
  after(() => repository.remove());

  it('rejects a malformed or earlier version, and uncommitted changes', () => {
    assertFails(['v90.0.0'], /VERSION: expected MAJOR/);
    assertFails(['0.2.5'], /above the latest release/);
    assert.equal(status(), '');
    repository.write('libs/a.ts', '');
    assertFails(['90.0.0'], /commit or remove.*libs\/a.ts/);
    repository.commit();
  });

  it('requires that all tests have passed on this source', () => {
    passAllTests();
    repository.write('libs/b.ts', '');
    const commit = repository.commit();
    assertFails(['90.0.0'], /"npm run test:all" has not passed/);
    assert.deepEqual([head(), status()], [commit, '']);
  });

  it('continues after a failure, and then changes nothing', () => {
    passAllTests();
    assertFails(['90.0.0'], /write.mjs/, { WRITER_FAILS: '1' });
    assert.deepEqual(readReleases(repository.root), readReleases(root));
    const commit = head();
    repository.write('libs/b.ts', 'untested');
    git(repository.root, 'commit', '--amend', '--no-edit', 'libs/b.ts');
    assertFails(['90.0.0'], /has not passed/);
    git(repository.root, 'reset', '--hard', commit);
    for (let run = 0; run < 2; run++) {
      const result = prepare(['90.0.0']);
      assert.equal(result.status, 0, result.stderr);
      assert.deepEqual([git(repository.root, 'rev-parse', 'HEAD~'), status()], [commit, '']);
    }
    assert.deepEqual(readReleases(repository.root), [...readReleases(root), { version: '90.0.0', commit, format: 42 }]);
    assert.equal(repository.read('e2e/releases/testdata/seen.json'), repository.read('releases.json'));
  });

  it('sets every copy of the version, and closes the sections', () => {
    const [chart, values] = ['helm/Chart.yaml', 'helm/values.yaml'].map((file) => parse(repository.read(file)));
    const [own, lock] = ['package.json', 'package-lock.json'].map((file) => JSON.parse(repository.read(file)));
    const copies = [
      chart.version,
      chart.appVersion,
      values.global.image.tag,
      own.version,
      lock.version,
      lock.packages[''].version,
    ];
    assert.deepEqual(new Set([versionOf(repository.root), ...copies]), new Set(['90.0.0']));
    assert.match(repository.read('deploy/compose.yaml'), /image: localhost\/coffer:90\.0\.0/);
    assert.equal(repository.read('CHANGELOG.md'), '## 90.0.0\n\n[Notes](docs/operations/upgrades.md#9000)\n');
    assert.equal(repository.read('docs/operations/upgrades.md'), '## 90.0.0\n\nFrom coffer:0.3.0\n');
  });

  it('needs a new version after a change of the product, but not of tests or docs', () => {
    repository.write('libs/a.spec.ts', '');
    repository.write('docs/a.md', 'coffer:0.1.0\n');
    assert.doesNotThrow(() => checkVersionNotReused(repository.root));
    assert.deepEqual(outdatedCopies(repository.root), ['docs/a.md']);
    repository.write('libs/a.ts', 'changed');
    assert.throws(() => checkVersionNotReused(repository.root), /changed since release 90.0.0 \(libs\/a.ts\)/);
    const commit = repository.commit();
    assertFails(['90.0.0'], /raise the version/);
    passAllTests();
    assertFails(['90.1.0'], /CHANGELOG.md: expected/);
    assert.equal(prepare(['90.1.0', '--version-only']).status, 0);
    assert.doesNotThrow(() => checkVersionNotReused(repository.root));
    assert.equal(head(), commit);
  });

  it('dates a build by its commit, or by SOURCE_DATE_EPOCH', () => {
    const committed = git(repository.root, 'log', '-1', '--format=%cI');
    assert.equal(Date.parse(buildDate(repository.root, {})), Date.parse(committed));
    assert.equal(buildDate(repository.root, { SOURCE_DATE_EPOCH: '86400' }), '1970-01-02T00:00:00Z');
    assert.throws(() => buildDate(repository.root, { SOURCE_DATE_EPOCH: 'today' }), /SOURCE_DATE_EPOCH/);
  });
});

describe('the workflows', () => {
  const files = globSync('.github/workflows/*.yml', { cwd: root });
  const actionlint = join(root, 'node_modules/.cache/actionlint/bin/actionlint');

  it('pass actionlint', { skip: !existsSync(actionlint) && 'actionlint is not installed' }, () => {
    const { status, stdout, stderr } = spawnSync(actionlint, files, { cwd: root, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
  });

  it('check out the whole history, and run scripts that exist', () => {
    assert.notEqual(files.length, 0);
    for (const file of files) {
      const text = readFileSync(join(root, file), 'utf8');
      for (const { steps } of Object.values(parse(text).jobs)) assert.equal(steps[0].with['fetch-depth'], 0, file);
      for (const [, script] of text.matchAll(/npm run ([\w:]+)/g)) assert.ok(script in manifest.scripts, script);
    }
  });
});
