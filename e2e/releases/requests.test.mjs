/** The latest release's recorded requests, unedited, get the same responses from this build as from that release. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, describe, it } from 'node:test';
import { RESPONSE_CORRECTIONS, assertCorrections } from './corrections.mjs';
import { latestRelease, serverCommandOf } from './releases.mjs';
import { replayRequestsOf } from './replay.mjs';
import { responseSurface } from './response-surface.mjs';
import { changesOf } from './responses.mjs';
import { breaksOf, parseSurface, surfaceFile } from './surface.mjs';

const timeout = 840_000;

describe(`the recorded requests of ${latestRelease.version} (${latestRelease.id})`, { timeout }, () => {
  const corrections = RESPONSE_CORRECTIONS[latestRelease.id] ?? [];
  let released, current;

  before(
    async () => {
      released = await replayRequestsOf(latestRelease, { command: await serverCommandOf(latestRelease) });
      current = await replayRequestsOf(latestRelease);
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

  it('get each response field of the public surface', () => {
    const surface = parseSurface(readFileSync(surfaceFile, 'utf8'));
    const promised = [...surface].filter(([subject]) => subject.startsWith('response '));
    const steps = corrections.flatMap(({ changes }) => changes.map((change) => change.split(' ')[0]));
    const corrected = released.filter(({ step }) => steps.includes(step));
    assert.deepEqual(breaksOf(promised, responseSurface([...current, ...corrected], surface)), []);
  });
});
