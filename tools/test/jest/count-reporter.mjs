import { relative } from 'node:path';

/** Prints each file with its time, and what ../counts.mjs reads. */
export default class CountReporter {
  #cpu = process.cpuUsage();

  onTestFileResult({ path }, { perfStats, failureMessage, testResults }) {
    const file = relative('.', path);
    const { user, system } = process.cpuUsage(this.#cpu);
    this.#cpu = process.cpuUsage();
    const cpuMs = Math.round((user + system) / 1000);
    process.stdout.write(`${failureMessage ? 'FAIL' : 'PASS'} ${file} ${perfStats.runtime} ms, ${cpuMs} ms CPU\n`);
    for (const { status, fullName } of testResults)
      if (status !== 'passed' && status !== 'failed') process.stdout.write(`skipped: ${file}: ${fullName}\n`);
  }

  onRunComplete(_contexts, { testResults, numPassedTests, numFailedTests, numRuntimeErrorTestSuites }) {
    const failures = testResults
      .filter(({ failureMessage }) => failureMessage)
      .map(({ testFilePath, failureMessage }) => `${relative('.', testFilePath)}\n${failureMessage}\n`);
    if (failures.length > 0) process.stdout.write(`✖ failing tests:\n${failures.join('')}`);
    process.stdout.write(`${numPassedTests} passed, ${numFailedTests + numRuntimeErrorTestSuites} failed\n`);
  }
}
