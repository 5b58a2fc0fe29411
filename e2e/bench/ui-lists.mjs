#!/usr/bin/env node
/**
 * What the web UI's long lists cost in Chromium: API requests, and the time to first content.
 *
 *   ui-lists.mjs [ENTITIES] [GROUPS] [NAMESPACES]   10,000, 1,000 and 1,000 if left out; 0 namespaces skips them
 *   ui-lists.mjs secrets                            the grid with 200 and 2,000 secrets, and a policy without `scan`
 *   BENCH_RUNS=5                                    runs of each step
 *
 * "Open" loads the page in a signed-in tab, with the UI's files in the browser's cache. "Search" starts when the text is entered, and
 * includes the UI's pause of 150 ms. Requests are all those to the API until none has been under way for 500 ms, also those of the
 * navigation. Needs the bundle (`npm run build`).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { openChromium, openPage } from '../harness/chromium.mjs';
import { Cluster, must } from '../harness/cluster.mjs';
import { signInByToken } from '../interface/person.mjs';

const isSecrets = process.argv[2] === 'secrets';
const sizes = isSecrets ? [] : process.argv.slice(2);
const [ENTITIES, GROUPS, NAMESPACES] = [10_000, 1000, 1000].map((usual, at) => Number(sizes[at] ?? usual));
const RUNS = Number(process.env.BENCH_RUNS ?? 5);
const AT_ONCE = 32;
const QUIET_MS = 500;
/** Rows on a page of entities or groups. */
const PAGE_SIZE = 25;

const ENVIRONMENTS = ['dev', 'test', 'staging', 'prod'];
const SECRET_COUNTS = [200, 2000];
const POLICY = `
  path "secret/metadata/*" { capabilities = ["list", "read"] }
  path "secret/data/*" { capabilities = ["read", "update"] }`;

const isAtLeast = (count, least) => Number.isInteger(count) && count >= least;
if (![ENTITIES, GROUPS].every((count) => isAtLeast(count, PAGE_SIZE + 2)) || !isAtLeast(RUNS, 1))
  throw new Error(`ENTITIES and GROUPS must be at least ${PAGE_SIZE + 2}, and BENCH_RUNS at least 1`);
if (NAMESPACES !== 0 && !isAtLeast(NAMESPACES, 2)) throw new Error('NAMESPACES must be 0, or at least 2');

const nameOf = (kind, number) => `${kind}-${String(number).padStart(7, '0')}`;

/** @returns the results of `work` for each number below `count` */
async function each(count, work) {
  const results = [];
  let next = 0;
  const worker = async () => {
    for (let number = next++; number < count; number = next++) results[number] = await work(number);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return results;
}

/** Each entity has an alias, and is in the first group. @returns the IDs of the first entity and group */
async function fill(server) {
  const write = async (path, body) => (await must(server, 'POST', path, body))?.data;
  await write('sys/auth/userpass', { type: 'userpass' });
  const { accessor } = (await must(server, 'GET', 'sys/auth/userpass')).data;
  const entities = await each(ENTITIES, async (number) => {
    const { id } = await write('identity/entity', { name: nameOf('entity', number), metadata: { team: 'blue' } });
    await write('identity/entity-alias', { name: nameOf('user', number), canonical_id: id, mount_accessor: accessor });
    return id;
  });
  const groups = await each(GROUPS, (number) => write('identity/group', { name: nameOf('group', number) }));
  // In steps: one large change can stall a Raft leader.
  for (let count = 0; count < ENTITIES; count += 2000)
    await write(`identity/group/id/${groups[0].id}`, { member_entity_ids: entities.slice(0, count + 2000) });
  await each(NAMESPACES, (number) => write(`sys/namespaces/${nameOf('tenant', number)}`, {}));
  return { entity: entities[0], group: groups[0].id };
}

/**
 * A folder for each size.
 *
 * @param {{ url: string, token: string }} server
 * @returns {Promise<{ token: string }>} of a developer
 */
async function fillSecrets(server) {
  const write = (path, body) => must(server, 'POST', path, body);
  await write('sys/mounts/secret', { type: 'kv-v2' });
  for (const count of SECRET_COUNTS)
    for (const environment of ENVIRONMENTS)
      await each(count / ENVIRONMENTS.length, (number) =>
        write(`secret/data/${count}/${environment}/${nameOf('app', number)}`, { data: { URL: environment, PORT: 80 } }),
      );
  await write('sys/policies/acl/developer', { policy: POLICY });
  return { token: (await write('auth/token/create', { policies: ['developer'] })).auth.client_token };
}

/** Runs in the page, once in each frame. @returns the time at which the page has `text`, no longer has `without`, and has no row that is loading */
function shownAt({ text, without }) {
  if (document.querySelector('main [aria-busy=true]')) return false;
  const shown = document.querySelector('main')?.textContent ?? '';
  return shown.includes(text) && !(without && shown.includes(without)) && performance.timeOrigin + performance.now();
}

/** Counts the API requests of a page. */
function watchRequests(page) {
  const pending = new Set();
  let [count, lastMs] = [0, 0];
  page.on('request', (request) => {
    if (!request.url().includes('/ui/v1/')) return;
    pending.add(request);
    count++;
  });
  for (const event of ['requestfinished', 'requestfailed'])
    page.on(event, (request) => {
      if (pending.delete(request)) lastMs = performance.now();
    });
  /** Waits until the page is idle. @returns the requests since the last call */
  return async () => {
    do await sleep(QUIET_MS / 5);
    while (pending.size > 0 || performance.now() - lastMs < QUIET_MS);
    const seen = count;
    count = 0;
    return seen;
  };
}

/** By label: what the user does, and what the page shows then. Each step starts where the previous one ended. */
function stepsOf(page, url, ids) {
  const open = (at, text) => ({ act: () => page.goto(`${url}/ui/${at}`, { waitUntil: 'commit' }), text });
  const search = (typed, text, without) => ({
    act: () => page.getByRole('main').getByRole('searchbox').first().fill(typed),
    text,
    without,
  });
  const list = (label, at, kind, count) => {
    const [first, last] = [nameOf(kind, 0), nameOf(kind, count - 1)];
    const next = { act: () => page.getByRole('button', { name: 'Next' }).click(), text: nameOf(kind, PAGE_SIZE) };
    return {
      [`${label}: open`]: open(at, first),
      ...(kind === 'tenant' ? {} : { [`${label}: next page`]: next }),
      [`${label}: search for the last`]: search(last, last, nameOf(kind, kind === 'tenant' ? 0 : PAGE_SIZE)),
    };
  };
  const grid = (count) => {
    const [first, last] = [nameOf('app', 0), nameOf('app', count / ENVIRONMENTS.length - 1)];
    const compare = () => page.getByRole('button', { name: `Compare keys of ${first}` }).click();
    return [
      [`${count} secrets: open, with versions`, open(`secrets?folder=secret/${count}/`, first)],
      [`${count} secrets: compare keys`, { act: compare, text: '1 different' }],
      [`${count} secrets: search for the last`, search(last, `${last}, Production`, first)],
    ];
  };
  if (isSecrets) return Object.fromEntries(SECRET_COUNTS.flatMap(grid));
  return {
    ...list(`${ENTITIES} entities`, 'identity', 'entity', ENTITIES),
    [`${ENTITIES} entities: search by alias`]: search(nameOf('user', 1), nameOf('entity', 1)),
    [`${ENTITIES} entities: search without a match`]: search('nobody', 'No entities match'),
    'one entity: open': open(`identity?entity=${ids.entity}`, nameOf('group', 0)),
    ...list(`${GROUPS} groups`, 'identity?list=groups', 'group', GROUPS),
    ...list(`${ENTITIES} members of a group`, `identity?group=${ids.group}`, 'entity', ENTITIES),
    ...(NAMESPACES > 0 ? list(`${NAMESPACES} namespaces`, 'namespaces', 'tenant', NAMESPACES) : {}),
  };
}

async function measure(page, steps) {
  const idle = watchRequests(page);
  const samples = new Map(Object.keys(steps).map((label) => [label, []]));
  for (let run = 0; run < RUNS; run++)
    for (const [label, { act, ...expected }] of Object.entries(steps)) {
      const begun = performance.timeOrigin + performance.now();
      await act();
      const shown = await (await page.waitForFunction(shownAt, expected)).jsonValue();
      samples.get(label).push({ ms: Math.round(shown - begun), requests: await idle() });
    }
  return samples;
}

const cluster = await Cluster.start({ nodes: 1, settings: 'ui = true\n' });
let browser;
try {
  const [{ url }] = cluster.nodes;
  const ids = await (isSecrets ? fillSecrets : fill)({ url, token: cluster.token });
  browser = await openChromium();
  const { page } = await openPage(browser);
  page.setDefaultTimeout(120_000);
  await signInByToken(page, `${url}/ui/${isSecrets ? 'secrets' : 'identity'}`, ids.token ?? cluster.token);
  await page.waitForLoadState('networkidle');
  const print = (label, ...cells) =>
    console.log(label.padEnd(50) + cells.map((cell) => `${cell}`.padStart(14)).join(''));
  const samples = await measure(page, stepsOf(page, url, ids));
  print(`${RUNS} runs`, 'requests, max', 'median ms', 'max ms');
  for (const [label, runs] of samples) {
    const times = runs.map(({ ms }) => ms).sort((a, b) => a - b);
    print(label, Math.max(...runs.map(({ requests }) => requests)), times[Math.floor(RUNS / 2)], times.at(-1));
  }
} finally {
  await browser?.close();
  await cluster.stop();
}
