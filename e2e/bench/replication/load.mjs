// The fleet's mixed workload on a primary with a distant secondary, beside a cluster without replication; then a disaster.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Balancer } from '../../harness/sites.mjs';
import { coffer, eventually } from '../../harness/program.mjs';
import { check, quantile, spread } from '../figures.mjs';
import { FleetCluster } from '../fleet/cluster.mjs';
import { compare, measure } from '../fleet/measure.mjs';
import { APPS, fill } from '../fleet/workloads.mjs';
import { needWrk } from '../wrk.mjs';
import { DR, link, statusOf } from './sites.mjs';

const ROUND_TRIP_MS = 50;
const FIRST_PORT = 23_000;
const LOAD = { workload: 'mixed', seconds: 5 };

const siteOf = (cluster) => cluster.send.bind(cluster);

/** @returns an address at which the cluster is a round trip away */
async function distant({ nodes }) {
  const balancer = await Balancer.start({
    nodes: nodes.map(({ url }) => ({ clusterPort: Number(new URL(url).port) + 1 })),
  });
  balancer.delayMs = ROUND_TRIP_MS / 2;
  return balancer.address;
}

/** From the primary's report of a position until the secondary reports it, in milliseconds. */
async function lagsWhile(work, primary, secondary) {
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  const lags = [];
  while (!isDone) {
    const { last_wal: position } = await statusOf(primary);
    const begunMs = performance.now();
    while ((await statusOf(secondary)).last_remote_wal < position) await sleep(10);
    lags.push(performance.now() - begunMs);
    await sleep(20);
  }
  await done;
  return lags;
}

export async function load() {
  needWrk();
  const folder = mkdtempSync(join(tmpdir(), 'replication-'));
  const [plain, primary, secondary] = ['plain', 'a', 'b'].map((name) => new FleetCluster(coffer, join(folder, name)));
  const stop = () => [plain, primary, secondary].forEach((cluster) => cluster.stop());
  process.once('exit', stop);
  try {
    const servers = [];
    for (const [index, cluster] of [plain, primary, secondary].entries()) {
      await cluster.start(3, FIRST_PORT + index * 20);
      if (cluster === secondary) break;
      servers.push({ cluster, pods: await fill(cluster, APPS) });
      await cluster.harden();
    }
    await link(siteOf(primary), siteOf(secondary), {
      primaryAddress: await distant(primary),
      secondaryAddress: await distant(secondary),
    });
    await compare(servers, { ...LOAD, rounds: 3 });

    const [without, withSecondary] = await compare(servers, { ...LOAD, rounds: 5 });
    const more = (withSecondary.microseconds / without.microseconds - 1) * 100;
    const figures = (key) => `${withSecondary[key].toFixed(0)} with a secondary, ${without[key].toFixed(0)} without`;
    check(
      `CPU time of the primary's nodes, µs a request: ${figures('microseconds')} (${more.toFixed(0)} %)`,
      more <= 15,
    );
    check(`requests a second: ${figures('rate')}; failed: ${withSecondary.failed}`, withSecondary.failed === 0);

    const lags = await lagsWhile(measure(servers[1], { ...LOAD, seconds: 30 }), siteOf(primary), siteOf(secondary));
    check(`lag at a round trip of ${ROUND_TRIP_MS} ms: ${spread(lags)}`, quantile(lags, 0.99) < 1000);

    primary.stop();
    secondary.token = primary.token;
    const begunMs = performance.now();
    await eventually('a promotion', () => secondary.send('POST', `${DR}/secondary/promote`, {}));
    await eventually('a write', () => secondary.send('POST', 'secret/data/after', { data: { a: 'b' } }));
    const seconds = (performance.now() - begunMs) / 1000;
    check(`from the loss of the primary to the first write after a promotion: ${seconds.toFixed(1)} s`, seconds < 5);
  } finally {
    stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
