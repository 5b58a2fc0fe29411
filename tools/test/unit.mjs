/**
 * All specs, counted: a file that cannot be loaded fails, and in CI so does a test that is skipped. Files that need a missing
 * program are skipped; with `--quick`, so are all that start a service. A few files that fail without a failed assertion are
 * tried once more, one after the other.
 */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { REQUIREMENTS, missingOf, packagesFor } from './requirements.mjs';
import { hasFailedAssertion } from './second-try.mjs';
import { root } from './tasks.mjs';

/** How many of the slowest files are named. */
const SLOWEST = 10;
/** If more fail, being busy is not the reason. */
const TRIED_AGAIN_MAX = 6;

const folder = mkdtempSync(join(tmpdir(), 'coffer-unit-'));

/** @returns what jest says of the files, or of all */
function specs(...args) {
  const file = join(folder, 'results.json');
  const jest = ['node_modules/jest/bin/jest.js', '--ci', '--json', `--outputFile=${file}`];
  const { status } = spawnSync(process.execPath, [...jest, ...args], { cwd: root, stdio: 'inherit' });
  return { ...JSON.parse(readFileSync(file, 'utf8')), status: status ?? 1 };
}

const failedOf = ({ testResults }) => testResults.filter((each) => each.status === 'failed');
const report = (each) => console.log(`FAILED ${each.name}\n${each.message.slice(0, 3000)}`);
const countsOf = (some) => ({
  passed: some.numPassedTests,
  skipped: some.numPendingTests + some.numTodoTests,
  failed: some.numFailedTests + some.numRuntimeErrorTestSuites,
});

/** Command-line tools, which `--quick` uses where they are installed. */
const isTool = ({ packages }) => ['openssl', 'openssh-client', 'curl'].includes(packages[0]);
const services = process.argv.includes('--quick') ? REQUIREMENTS.filter((each) => !isTool(each)) : [];
const unavailable = [...new Set([...missingOf(REQUIREMENTS), ...services])];
const leftOut = globSync('{libs,apps}/**/src/**/*.spec.ts', { cwd: root, exclude: ['**/node_modules', '**/dist'] })
  .map((file) => ({ file, needed: packagesFor(join(root, file), unavailable) }))
  .filter(({ needed }) => needed.length > 0);
for (const [needed, files] of Map.groupBy(leftOut, (each) => each.needed.join(' ')))
  console.log(`skipped: ${files.length} spec files that need ${needed}`);

const ignored = ['/node_modules/', ...leftOut.map(({ file }) => RegExp.escape(`/${file}`))];
const results = specs(...ignored.map((pattern) => `--testPathIgnorePatterns=${pattern}`));
const slowest = results.testResults.map((each) => [each.endTime - each.startTime, each.name]).sort(([a], [b]) => b - a);
for (const [ms, name] of slowest.slice(0, SLOWEST)) console.log(`${String(ms).padStart(7)} ms ${name}`);
const failedFiles = failedOf(results);
failedFiles.forEach(report);
let stillFailed = failedFiles;
const counts = countsOf(results);
let { status } = results;
const isFinal = failedFiles.some(({ message }) => hasFailedAssertion(message));
if (failedFiles.length > 0 && failedFiles.length <= TRIED_AGAIN_MAX && !isFinal) {
  const names = failedFiles.map(({ name }) => name);
  const again = specs('--runInBand', '--runTestsByPath', ...names);
  stillFailed = failedOf(again);
  stillFailed.forEach(report);
  // Their tests that passed at once are counted already.
  counts.passed += counts.failed - countsOf(again).failed;
  counts.failed = countsOf(again).failed;
  status = again.status;
  if (status === 0) console.log(`passed only one by one, at the second try: ${names.join(', ')}`);
}
rmSync(folder, { recursive: true });
// A CI may keep only the last lines.
for (const { name, assertionResults } of stillFailed) {
  const tests = assertionResults.filter((test) => test.status === 'failed').map(({ title }) => title.slice(0, 100));
  console.log(`failed in ${relative(root, name)}: ${tests.slice(0, 3).join('; ') || 'the file as a whole'}`);
}

const skipped = counts.skipped + leftOut.length;
if (process.env.CI && services.length === 0 && skipped > 0) {
  console.log(`in CI, ${skipped} skipped tests count as failed`);
  console.log(`${counts.passed} passed, ${counts.failed + skipped} failed`);
} else console.log(`${counts.passed} passed, ${counts.failed} failed, ${skipped} skipped`);
process.exitCode = status;
