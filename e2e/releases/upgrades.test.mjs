/** The upgrades that rolling-upgrade.test.mjs leaves out. */
import { describe, it } from 'node:test';
import { isLong } from '../harness/long.mjs';
import { latestRelease, supportedReleases } from './releases.mjs';
import { automated, oneSite, rolling } from './upgrade-cases.mjs';

const FIRST_FORMAT_WITH_REPLICATION = 4;
const timeout = 600_000;

for (const release of isLong ? supportedReleases : supportedReleases.slice(-2)) {
  describe(`from ${release.version} (${release.id})`, { timeout: 4 * timeout }, () => {
    if (release !== latestRelease)
      it('a rolling upgrade fails no request, up to the new data format', { timeout }, (t) => rolling(t, release));
    it('an automated upgrade replaces all voters and fails no request', { timeout }, (t) => automated(t, release));
    if (release.format < FIRST_FORMAT_WITH_REPLICATION) return;
    for (const role of ['secondary', 'primary'])
      it(`a DR pair with its ${role} upgraded replicates, and switches over and back`, { timeout }, (t) =>
        oneSite(t, release, role),
      );
  });
}
