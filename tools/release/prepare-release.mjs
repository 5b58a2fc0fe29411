/**
 * `npm run release:prepare -- VERSION [--version-only]`; see docs/internals/releasing.md. It makes two commits, because
 * the list names the release's commit. A second run continues after a failure, and changes nothing after a success.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { changedFiles, git } from '../git.mjs';
import { hasPassedAll } from '../test/progress.mjs';
import { checkVersionNotReused, readReleases } from './release-list.mjs';
import { setVersion, versionOf } from './version.mjs';

const root = join(import.meta.dirname, '../..');
/** Names the release commit that was made from a tested source, so that a second run can continue. */
const TESTED = 'dist/release-commit';
/** What the second commit holds; a failed run leaves these uncommitted. */
const RECORDS = /^(?:releases\.json$|e2e\/(?:storage\/)?releases\/testdata\/)/;

/** @param {string} file @returns {string} */
const read = (file) => readFileSync(join(root, file), 'utf8');
/** @param {...string} args */
const node = (...args) => execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });

/** Another version may have another length, which changes the layout of tables. */
function formatPages() {
  const pages = changedFiles(root, 'HEAD', '--diff-filter=d').filter((file) => file.endsWith('.md'));
  if (pages.length > 0) node('node_modules/prettier/bin/prettier.cjs', '--write', '--log-level=warn', ...pages);
}

/** @param {string} subject @param {string} body */
function commit(subject, body) {
  if (changedFiles(root, 'HEAD').length === 0) return;
  git(root, 'add', '--all');
  git(root, 'commit', '-m', subject, '-m', body);
}

/** Renames the "Unreleased" sections of the changelog and the upgrade notes, and links to them. @param {string} version */
function closeSections(version) {
  const headings = read('CHANGELOG.md').match(/(?<=^## ).+/gm) ?? [];
  if (headings.filter((heading) => heading === 'Unreleased' || heading === version).length !== 1)
    throw new Error(`CHANGELOG.md: expected one section, either "## Unreleased" or "## ${version}"`);
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: root })) {
    const text = read(page)
      .replace(/(?<=^## )Unreleased$|(?<=\[)Unreleased(?=\]\()/gm, version)
      .replaceAll('#unreleased)', `#${version.replaceAll('.', '')})`);
    if (text !== read(page)) writeFileSync(join(root, page), text);
  }
}

/** @returns {Promise<number>} the newest data format that the built program writes */
async function newestFormat() {
  const constants = Object.entries(await import('../../libs/node/dist/version.js'));
  return Math.max(...constants.filter(([name]) => name.endsWith('_FORMAT')).map(([, format]) => format));
}

/** @param {string} version @param {import('./release-list.mjs').Release[]} earlier */
async function release(version, earlier) {
  const uncommitted = changedFiles(root, 'HEAD').filter((file) => !RECORDS.test(file));
  if (uncommitted.length > 0) throw new Error(`commit or remove these changes first: ${uncommitted.join(', ')}`);
  const isContinued = existsSync(join(root, TESTED)) && read(TESTED) === git(root, 'rev-parse', 'HEAD');
  if (!isContinued && !hasPassedAll(root))
    throw new Error('"npm run test:all" has not passed on this source: run it first');
  closeSections(version);
  setVersion(root, version);
  formatPages();
  if (changedFiles(root, 'HEAD').some((file) => !RECORDS.test(file)))
    commit(`Release ${version}`, 'Set the version and close its changelog section.');
  writeFileSync(join(root, TESTED), git(root, 'rev-parse', 'HEAD'));
  node('tools/build.mjs');
  const entry = { version, commit: git(root, 'rev-parse', 'HEAD'), format: await newestFormat() };
  const list = read('releases.json');
  writeFileSync(join(root, 'releases.json'), `${JSON.stringify([...earlier, entry], undefined, 2)}\n`);
  try {
    node('e2e/harness/isolated.mjs', 'e2e/releases/write.mjs');
  } catch (error) {
    // The commit that fixes the failure must not list the release by accident.
    writeFileSync(join(root, 'releases.json'), list);
    throw error;
  }
  commit(`Record release ${version}`, 'Later versions are tested against its public surface and its data.');
}

async function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { 'version-only': { type: 'boolean' } },
  });
  const [version = ''] = positionals;
  if (positionals.length !== 1 || !/^(?:(?:0|[1-9]\d*)\.){2}(?:0|[1-9]\d*)$/.test(version))
    throw new Error(`VERSION: expected MAJOR.MINOR.PATCH, got "${positionals.join(' ')}"`);
  const committed = JSON.parse(git(root, 'show', 'HEAD:releases.json'));
  const latest = committed.at(-1).version;
  const isPrepared = !values['version-only'] && version === latest && version === versionOf(root);
  if (!isPrepared && version.localeCompare(latest, 'en', { numeric: true }) <= 0)
    throw new Error(`VERSION: expected a version above the latest release, ${latest}`);
  if (values['version-only']) {
    setVersion(root, version);
    formatPages();
    console.log(`The version is ${version}. Nothing was committed.`);
    return;
  }
  if (isPrepared) checkVersionNotReused(root);
  else await release(version, committed);
  console.log(
    `Release ${version} is commit ${readReleases(root).at(-1).commit}. Run npm test, then tag that commit as v${version}.`,
  );
}

await main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
