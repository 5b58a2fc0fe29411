/**
 * The known faults of restores. A run counts them, repairs the damage as the runbooks say, and goes on. Each has a
 * sequence that shows it, and `--expected` fails once that sequence passes: then delete the row.
 *
 * @typedef {object} ExpectedFailure
 * @property {string} name
 * @property {string} after the disturbance
 * @property {import('./violation.mjs').Invariant} invariant
 * @property {string[]} subjects
 * @property {string[]} steps
 */

/** @type {ExpectedFailure[]} */
export const EXPECTED_FAILURES = [
  {
    name: 'a restore brings a replaced password back',
    after: 'restore',
    invariant: 'ended',
    subjects: ['password', 'token-renewal'],
    steps: ['replace-password user=ann', 'restore'],
  },
  {
    name: 'a restore brings a removed project member back',
    after: 'restore',
    invariant: 'ended',
    subjects: ['member', 'lease-renewal'],
    steps: ['remove-member user=ann role=all', 'restore'],
  },
];

/** @param {import('./violation.mjs').Violation} violation @param {string} [after] @returns {ExpectedFailure | undefined} */
export const expectedFailureOf = ({ invariant, subject }, after) =>
  EXPECTED_FAILURES.find(
    (each) => each.after === after && each.invariant === invariant && each.subjects.includes(subject),
  );
