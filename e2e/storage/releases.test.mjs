/** The data that each release wrote (releases/write.mjs) opens whole, from its directory and from its snapshot. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { releases } from '../releases/releases.mjs';
import { descriptionOf, frozenNames } from './releases/frozen-data.mjs';
import { assertWhole, startOnDirectory, startOnSnapshot } from './releases/open.mjs';

const SOURCES = { directory: startOnDirectory, snapshot: startOnSnapshot };

it('has frozen data of every release', () => {
  for (const { id, format } of releases) assert.equal(descriptionOf(id).format, format);
});

// Each case waits for background jobs, such as the first count of expiry dates.
describe('frozen data', { concurrency: 10 }, () => {
  for (const name of frozenNames())
    for (const [source, start] of Object.entries(SOURCES))
      it(`the ${source} of ${name} opens whole`, async (t) => {
        const cluster = await start(t, name, 'compatibility = "none"\n');
        await cluster.unseal(cluster.nodes[0]);
        await cluster.ready();
        await assertWhole(t, cluster, name);
      });
});
