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
    name: "a restore loses a connection's root password",
    after: 'restore',
    invariant: 'served',
    subjects: ['root-password'],
    steps: ['rotate-root', 'restore'],
  },
  {
    name: "a restore serves a static role's former password",
    after: 'restore',
    invariant: 'served',
    subjects: ['static-role'],
    steps: ['rotate-role role=single', 'restore'],
  },
  {
    name: 'a restore serves a revoked API key',
    after: 'restore',
    invariant: 'served',
    subjects: ['api-key'],
    steps: ['rotate-api-key', 'revoke-former-api-keys', 'restore'],
  },
  {
    name: 'a restore loses newer transit keys',
    after: 'restore',
    invariant: 'durable',
    subjects: ['ciphertext'],
    steps: ['rotate-transit-key', 'encrypt', 'restore'],
  },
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
  {
    name: 'a lease that is newer than the snapshot never ends',
    after: 'restore',
    invariant: 'ended',
    subjects: ['lease'],
    steps: ['get-credentials user=ann role=app', 'restore', 'wait time=1d'],
  },
  {
    name: 'a report takes a lease that is newer than the snapshot for ended',
    after: 'restore',
    invariant: 'verdict',
    subjects: ['lease'],
    steps: ['get-credentials user=ann role=app', 'restore', 'offboard user=ann'],
  },
  {
    name: 'a second restore drops the API keys that the first has listed',
    after: 'second restore',
    invariant: 'known',
    subjects: ['api-key'],
    steps: ['rotate-api-key', 'restore', 'rotate-api-key', 'restore'],
  },
  {
    name: 'a restore within a rotation loses its new API key',
    after: 'restore within an action',
    invariant: 'known',
    subjects: ['api-key'],
    steps: ['rotate-api-key during=restore at=call-1'],
  },
  {
    name: 'a promotion drops the list of what restores have left in other systems',
    after: 'promotion',
    invariant: 'known',
    subjects: ['leftover'],
    steps: ['get-credentials user=ann role=app', 'restore', 'switch-over'],
  },
];

/** @param {import('./violation.mjs').Violation} violation @param {string} [after] @returns {ExpectedFailure | undefined} */
export const expectedFailureOf = ({ invariant, subject }, after) =>
  EXPECTED_FAILURES.find(
    (each) => each.after === after && each.invariant === invariant && each.subjects.includes(subject),
  );
