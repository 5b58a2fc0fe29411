/** Which failures get a second try. */

/** Tests of access, lost writes and stale reads that report by other means than assertions, or in many ways. */
const NEVER = /^(security|chaos|conformance|document|storage\/rounds|unit|lint|format|build)/;
/** Of `node:assert` and of Jest. */
const FAILED_ASSERTION = /AssertionError|ERR_ASSERTION|\bexpect\(/;

/** A failed assertion is final: it may show a race. What remains is a timeout, a taken port, a service that did not start. */
export const hasFailedAssertion = (output) => FAILED_ASSERTION.test(output);

/**
 * @param {string} name of a task that failed
 * @param {string} output all that it printed
 */
export const mayTryAgain = (name, output) => !NEVER.test(name) && !hasFailedAssertion(output);
