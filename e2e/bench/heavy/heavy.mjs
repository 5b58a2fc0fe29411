// `npm run bench:heavy`: runs heavy operations, one at a time, beside steady light clients. README.md has the method.
import { once } from 'node:events';
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { DATA } from './data.mjs';
import { deleteRole } from './deleted-role.mjs';
import { batch, crl, expiry, group, list, mounts, namespaces, openApi, snapshot } from './large-requests.mjs';
import { fullLoad, overload, ownAddress, storm } from './many-clients.mjs';
import { readOptions } from './options.mjs';
import { standbyOf, startSite } from './site.mjs';

/** `run` returns a note for the table. */
const OPERATIONS = {
  control: { run: () => sleep(3000, 'light clients alone') },
  openapi: { run: openApi },
  batch: { run: batch },
  crl: { run: crl },
  storm: { run: (site) => storm(site, ownAddress, () => site.root.url) },
  'storm-ingress': {
    run: (site) =>
      storm(
        site,
        () => '127.0.0.1',
        () => standbyOf(site),
      ),
  },
  overload: { run: overload },
  group: { run: group, needs: 'entities' },
  list: { run: list, needs: 'keys' },
  snapshot: { run: snapshot, needs: 'keys' },
  'limited-load': { run: fullLoad, limited: true },
  'limited-batch': { run: batch, limited: true },
  'limited-group': { run: group, needs: 'entities', limited: true },
  'limited-list': { run: list, needs: 'keys', limited: true },
  expiry: { run: expiry },
  'delete-role': { run: deleteRole, needs: 'role' },
  namespaces: { run: namespaces, needs: 'namespaces' },
  mounts: { run: mounts, needs: 'mounts' },
  'openapi-mounts': { run: openApi, needs: 'mounts' },
};

/** Prints the operation's row. It passes without an election and without a failed request. */
async function measure(site, observer, name, data, millicores) {
  const termBefore = await site.term();
  site.errors = {};
  observer.postMessage({ millicores });
  await sleep(300);
  const began = Date.now();
  const note = await OPERATIONS[name].run(site, data).catch(site.count);
  const seconds = (Date.now() - began) / 1000;
  await sleep(700);
  observer.postMessage('stop');
  const [seen] = await once(observer, 'message');
  // A term may rise by more than one, so it only shows that there was an election.
  const isSameTerm = (await site.term().catch(site.count)) === termBefore;
  const elections = Math.max(seen.leaders.size - 1, isSameTerm ? 0 : 1);
  const sum = (errors) => Object.values(errors).reduce((total, count) => total + count, 0);
  const passed = elections === 0 && sum(seen.errors) + sum(site.errors) === 0;
  const figures = [seen.waitMs, seen.probeMs, seen.mebibytes].map(Math.round);
  const cells = [
    name,
    note ?? '',
    seconds.toFixed(1),
    elections,
    `${sum(site.errors)} / ${sum(seen.errors)}`,
    ...figures,
  ];
  console.log(`| ${cells.join(' | ')} | ${passed ? 'ok' : 'FAILED'} |`);
  return { name, passed, waitMs: figures[0], errors: { ...site.errors, ...seen.errors } };
}

const options = readOptions(OPERATIONS, { millicores: '500' });
const site = await startSite(options);
const { cluster } = site;
const nodes = cluster.nodes.map(({ url, process }) => ({ url, pid: process.pid }));
const observer = new Worker(new URL('observer.mjs', import.meta.url), {
  workerData: { nodes, ca: site.ca, token: site.roles[0].token },
});
await once(observer, 'online');
await sleep(500);

console.log(
  '| operation | size | s | elections | failed: heavy / light | longest wait, ms | longest probe, ms | peak MiB | |',
);
console.log('| --- | --- | --- | --- | --- | --- | --- | --- | --- |');
const [data, results] = [{}, []];
for (const name of options.names) {
  const { needs, limited } = OPERATIONS[name];
  try {
    if (needs) data[needs] ??= await DATA[needs](site);
    results.push(await measure(site, observer, name, data[needs], limited && Number(options.millicores)));
  } catch (error) {
    results.push({ name, passed: false, waitMs: 0, errors: { [`set-up: ${error.message}`]: 1 } });
  }
  truncateSync(join(cluster.folder, 'audit.log'));
}
console.log();
for (const { name, errors } of results)
  for (const [message, count] of Object.entries(errors).slice(0, 6)) console.log(`${name}: ${count} × ${message}`);
const [worst] = [...results].sort((a, b) => b.waitMs - a.waitMs);
console.log(
  `Longest wait of a light client: ${worst.waitMs} ms (${worst.name}). The run took ${Math.round(process.uptime())} s.`,
);
const failed = results.filter(({ passed }) => !passed).length;
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
