/** The upgrades that rolling-upgrade.test.mjs leaves out. */
import { describe, it } from 'node:test';
import { latestRelease } from './releases.mjs';
import { automated, oneSite, withRollback } from './upgrade-cases.mjs';

const timeout = 600_000;

describe(`from ${latestRelease.version}`, { timeout: 4 * timeout }, () => {
  it(
    'an upgrade, a rollback, another upgrade and its finalization fail no request and lose no write',
    { timeout },
    (t) => withRollback(t, latestRelease),
  );
  it('an automated upgrade replaces all voters and fails no request', { timeout }, (t) => automated(t, latestRelease));
  for (const role of ['secondary', 'primary'])
    it(`a DR pair with its ${role} upgraded replicates, and switches over and back`, { timeout }, (t) =>
      oneSite(t, latestRelease, role),
    );
});
