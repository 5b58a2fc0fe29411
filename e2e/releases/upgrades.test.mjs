/** The upgrades that rolling-upgrade.test.mjs leaves out. */
import { describe, it } from 'node:test';
import { latestRelease } from './releases.mjs';
import { automated, oneSite } from './upgrade-cases.mjs';

const timeout = 600_000;

describe(`from ${latestRelease.version}`, { timeout: 3 * timeout }, () => {
  it('an automated upgrade replaces all voters and fails no request', { timeout }, (t) => automated(t, latestRelease));
  for (const role of ['secondary', 'primary'])
    it(`a DR pair with its ${role} upgraded replicates, and switches over and back`, { timeout }, (t) =>
      oneSite(t, latestRelease, role),
    );
});
