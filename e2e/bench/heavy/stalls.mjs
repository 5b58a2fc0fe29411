// `npm run bench:stalls`: the longest time for which a request holds a node's event loop. README.md has the method.
import { existsSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { markdown } from '../tables.mjs';
import { DATA } from './data.mjs';
import { readOptions } from './options.mjs';
import { anonymousMebibytes } from './processes.mjs';
import { standbyOf, startSite } from './site.mjs';
import { CASES } from './stall-cases.mjs';

/** Lets standbys apply what was committed. */
const SETTLE_MS = 1000;
const MEMORY_SAMPLE_MS = 20;

/** Runs a case against one node, and prints its row. */
async function measure(site, { name, data, sentTo, limitMs }) {
  const { nodes, folder } = site.cluster;
  const fileOf = ({ process }) => join(folder, `${process.pid}.stalls`);
  const longestMs = (node) =>
    readFileSync(fileOf(node), 'utf8')
      .split('\n')
      .reduce((a, b) => Math.max(a, b), 0);
  await site.term();
  const leader = nodes.find(({ url }) => url === site.root.url);
  if (sentTo === 'standby') site.root.url = standbyOf(site);
  await sleep(SETTLE_MS);
  for (const node of nodes) {
    // Starting a node takes long enough to be recorded.
    if (!existsSync(fileOf(node))) throw new Error(`${node.id} has not loaded the probe: --subject must be Coffer`);
    truncateSync(fileOf(node));
  }

  let mebibytes = 0;
  const sampler = setInterval(() => {
    mebibytes = Math.max(mebibytes, ...nodes.map(({ process }) => anonymousMebibytes(process.pid)));
  }, MEMORY_SAMPLE_MS);
  const { size, error } = await CASES[name].run(site, data).then(
    (size) => ({ size }),
    (error) => ({ error }),
  );
  await sleep(SETTLE_MS);
  clearInterval(sampler);
  site.root.url = leader.url;
  truncateSync(join(folder, 'audit.log'));

  const [leaderMs, standbysMs] = [longestMs(leader), nodes.filter((node) => node !== leader).map(longestMs)];
  const passed = !error && Math.max(leaderMs, ...standbysMs) <= limitMs;
  const cells = [name, sentTo, error?.message ?? size, leaderMs, standbysMs.join(' / '), Math.round(mebibytes)];
  console.log(`| ${cells.join(' | ')} | ${passed ? 'ok' : 'FAILED'} |`);
  return passed;
}

const options = readOptions(CASES, { limit: '100', patience: '20' });
const probe = new URL('stall-probe.mjs', import.meta.url);
process.env.COFFER_NODE_OPTIONS = `${process.env.COFFER_NODE_OPTIONS ?? ''} --import=${probe}`;
const site = await startSite(options);

console.log(markdown(['case', 'sent to', 'size', 'leader, ms', 'standbys, ms', 'peak MiB', ''], []));
const [data, results] = [{}, []];
for (const name of options.names) {
  const { needs, deletesData } = CASES[name];
  for (const sentTo of site.cluster.nodes.length > 1 ? ['leader', 'standby'] : ['leader']) {
    if (needs) data[needs] ??= await DATA[needs](site);
    results.push(await measure(site, { name, data: data[needs], sentTo, limitMs: Number(options.limit) }));
    if (deletesData) delete data[needs];
  }
}
const failed = results.filter((passed) => !passed).length;
console.log(`\n${results.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
