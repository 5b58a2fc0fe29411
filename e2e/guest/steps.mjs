import { afterEach, beforeEach } from 'node:test';

/**
 * Makes the tests of a suite steps of one run. After a failure the others fail at once, instead of waiting in vain.
 *
 * @param {() => Promise<string>} trouble returns the logs that explain a failure
 */
export function stopAtFirstFailure(trouble) {
  /** @type {string | undefined} */
  let failed;
  beforeEach(() => {
    if (failed) throw new Error(`not run, because "${failed}" failed`);
  });
  afterEach(async (test) => {
    if (test.passed || failed) return;
    failed = test.name;
    console.log(await trouble());
  });
}
