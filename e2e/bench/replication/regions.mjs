// Three one-node sites, 80 ms apart: the latency of performance secondaries, and their consistency.
import { PLAINTEXT, linkRegion, prepare, startRegion, wrongResponses } from '../../replication/regions.mjs';

const ROUNDS = 20;
const [WARM_UP_MS, MEASURE_MS] = [3000, 6000];
const RATIO_MAX = 1.2;
const REQUESTS = { 'KV read': ['GET', 'kv/app'], encryption: ['POST', 'transit/encrypt/app', PLAINTEXT] };

const median = (values) => values.toSorted((one, other) => one - other)[values.length >> 1];

/** The sites take turns request by request, so that other load affects all alike. */
async function latencies(sites, request, durationMs) {
  const times = sites.map(() => []);
  for (const endMs = performance.now() + durationMs; performance.now() < endMs;)
    for (const [at, site] of sites.entries()) {
      const begunMs = performance.now();
      await site.must(...request);
      times[at].push(performance.now() - begunMs);
    }
  return times;
}

export async function regions() {
  const sites = await Promise.all([startRegion(), startRegion(), startRegion()]);
  const [primary, ...secondaries] = sites;
  try {
    await prepare(primary);
    for (const [at, site] of secondaries.entries()) await linkRegion(primary, site, { id: `region-${at}` });
    for (const [name, request] of Object.entries(REQUESTS)) {
      await latencies(sites, request, WARM_UP_MS);
      const times = await latencies(sites, request, MEASURE_MS);
      const [own, ...others] = times.map(median);
      const shown = others.map((ms) => `${ms.toFixed(2)} ms (${(ms / own).toFixed(2)}×)`).join(', ');
      console.log(`${name}, median of ${times[0].length}: primary ${own.toFixed(2)} ms; secondaries ${shown}`);
      if (Math.max(...others) > own * RATIO_MAX) process.exitCode = 1;
    }
    for (const [name, wrong] of Object.entries(await wrongResponses(primary, secondaries, ROUNDS))) {
      console.log(`after ${name}: ${wrong} of ${ROUNDS * secondaries.length} wrong`);
      if (wrong > 0) process.exitCode = 1;
    }
  } finally {
    await Promise.all(sites.map((site) => site.stop()));
  }
}
