/** A release's recorded requests, unedited, get the same responses from this build as from that release. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, describe, it } from 'node:test';
import { isLong } from '../harness/long.mjs';
import { RESPONSE_CORRECTIONS, assertCorrections } from './corrections.mjs';
import { compatibilityWith, latestRelease, serverCommandOf, supportedReleases } from './releases.mjs';
import { replayRequestsOf } from './replay.mjs';
import { responseSurface } from './response-surface.mjs';
import { changesOf } from './responses.mjs';
import { breaksOf, parseSurface, surfaceFile } from './surface.mjs';

const timeout = 840_000;

for (const release of isLong ? supportedReleases : supportedReleases.slice(-2)) {
  describe(`the recorded requests of ${release.version} (${release.id})`, { timeout }, () => {
    const corrections = RESPONSE_CORRECTIONS[release.id] ?? [];
    let released, current;

    before(
      async () => {
        released = await replayRequestsOf(release, { command: await serverCommandOf(release) });
        current = await replayRequestsOf(release, { env: compatibilityWith(release) });
      },
      { timeout },
    );

    it('get the same statuses, fields, types and values, but for the listed corrections', (t) => {
      assert.ok(released.length > 3000, `only ${released.length} requests`);
      assert.deepEqual(
        released.filter(({ status }) => status === 0),
        [],
      );
      const changes = released.flatMap((response, index) =>
        changesOf(response, current[index]).map((change) => `${response.step} ${change}`),
      );
      t.diagnostic(`${released.length} requests, ${changes.length} changes`);
      assertCorrections(changes, corrections);
    });

    if (release !== latestRelease) return;

    it('get each response field of the public surface', () => {
      const surface = parseSurface(readFileSync(surfaceFile, 'utf8'));
      const promised = [...surface].filter(([subject]) => subject.startsWith('response '));
      const steps = corrections.flatMap(({ changes }) => changes.map((change) => change.split(' ')[0]));
      const corrected = released.filter(({ step }) => steps.includes(step));
      assert.deepEqual(breaksOf(promised, responseSurface([...current, ...corrected], surface)), []);
    });
  });
}
