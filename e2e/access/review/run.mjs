/**
 * Compares `sys/access/who` and `sys/access/of` with real logins and requests, each seed on a new server.
 *
 *   COFFER_TEST_DRIVER=in-process node e2e/access/review/run.mjs [--seeds=500] [--seed=1]
 */
import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '../../../libs/testing/dist/sim/seeded-random.js';
import { startDevServer } from '../../harness/cluster.mjs';
import { Client, outcomeOf, read } from '../client.mjs';
import { rulesFor } from '../model/rules.mjs';
import { readOptions } from '../options.mjs';
import { SECOND_ADDRESS } from '../policies.mjs';
import { Report } from '../report.mjs';
import { TOTP } from '../site.mjs';
import { SECRETS } from './draw-policy.mjs';
import { Population } from './population.mjs';

const CONTENT = { data: { password: 'marker-value' } };

const requestsOf = ({ mount, secret }) => [
  { operation: 'read', path: `${mount}data/${secret}` },
  { operation: 'update', path: `${mount}data/${secret}`, data: CONTENT },
  { operation: 'patch', path: `${mount}data/${secret}`, data: CONTENT },
  { operation: 'delete', path: `${mount}data/${secret}` },
  { operation: 'update', path: `${mount}destroy/${secret}`, data: { versions: [1] } },
];

/** MFA needs an entity, and an approval a service token as well. */
async function observe(url, { client_token: token, entity_id: entity, token_type: type } = {}, request) {
  const possible = ['served', entity && 'mfa', entity && type === 'service' && 'approval'];
  const send = async (options) => outcomeOf(await new Client(url, { token }).send({ ...request, ...options }));
  const outcome = await send();
  if (possible.includes(outcome)) return outcome === 'served' ? outcome : 'after MFA or approval';
  return possible.includes(await send({ wrap: 600, from: SECOND_ADDRESS }))
    ? 'wrapped or from another address'
    : 'denied';
}

function predict(rows, { operation, path }) {
  const [[row] = []] = rulesFor(rows, path);
  if (!row?.capabilities.includes(operation)) return 'denied';
  const has = (...types) =>
    row.conditions.some((one) => types.includes(one.type) && one.capabilities.includes(operation));
  if (has('cidr', 'wrapping')) return 'wrapped or from another address';
  return has('mfa', 'approval') ? 'after MFA or approval' : 'served';
}

async function generate(root, random) {
  const namespaces = random.pick([[''], ['', 'team/']]);
  const cluster = { root, random, mount: `${namespaces.at(-1)}kv/`, secret: random.pick(SECRETS) };
  await root.write('sys/mfa/method/totp/phone', TOTP);
  await root.write('sys/namespaces/team');
  await root.write(`${namespaces.at(-1)}sys/mounts/kv`, { type: 'kv-v2' });
  const populations = [];
  for (const namespace of namespaces) {
    populations.push(new Population(cluster, namespace, populations[0]));
    await populations.at(-1).fill();
  }
  await root.write(`${cluster.mount}data/${cluster.secret}`, CONTENT);
  for (const population of populations) await population.change();
  await populations.at(-1).addAgent();
  return { ...cluster, populations };
}

/** By report: the rows of one actor. */
async function reportsOn({ root, mount, secret }, { namespace }, { name, select }, whoRows) {
  const reports = { who: select(whoRows) };
  const queries = { 'of with a path': { name, path: (mount + secret).slice(namespace.length) }, of: { name } };
  for (const [kind, query] of name ? Object.entries(queries) : []) {
    const response = await root.send(read(`${namespace}sys/access/of`, query));
    // A user who was deleted before any login is not found.
    const { rows, unknown } = response.status === 400 ? { rows: [], unknown: [] } : response.body.data;
    if (kind === 'of' && unknown.some((text) => text.includes('exact path'))) continue;
    reports[kind] = select(rows).map((row) => ({ ...row, path: namespace + row.path }));
  }
  return reports;
}

function checkGrants({ populations }, rows, check) {
  for (const row of rows.filter(({ token_policies: policies }) => !policies.includes('root'))) {
    const lines = row.grants.map(({ namespace, policy, line }) => {
      const { texts } = populations.find((one) => one.namespace === namespace);
      return texts[policy].split('\n')[line - 1];
    });
    const isGranted = (capability) => lines.some((line) => line?.includes(`"${capability}"`));
    check(row.capabilities.every(isGranted), 'the named lines do not grant the capabilities', { row, lines });
  }
}

async function checkCluster(cluster, report, seed) {
  const { root, populations, mount, secret } = cluster;
  const check = (holds, kind, got) => report.check(holds, kind, { scenario: { seed }, got });
  const { data: who } = await root.must(read('sys/access/who', { path: mount + secret }));
  const hidden = [CONTENT.data.password, ...populations.flatMap(({ credentials }) => credentials)];
  check(!hidden.some((text) => JSON.stringify(who).includes(text)), 'the report has a value or a credential');
  checkGrants(cluster, who.rows, check);

  // All reports come first: a login would make an idle client known.
  const rootRows = who.rows.filter(({ token_policies: policies }) => policies.includes('root'));
  const cases = [{ kind: 'root token', reports: { who: rootRows }, logIn: async () => ({ client_token: root.token }) }];
  for (const population of populations) {
    const rows = who.rows.filter(({ namespace }) => namespace === population.namespace);
    for (const actor of population.actors)
      cases.push({ ...actor, reports: await reportsOn(cluster, population, actor, rows) });
  }
  const explained = new Set(cases.flatMap(({ reports }) => reports.who));
  for (const row of who.rows.filter((one) => !explained.has(one))) {
    const needsToken = row.entity_id && row.conditions.some(({ type }) => type === 'login');
    check(needsToken, 'a row stands for no client', row);
    const population = populations.find(({ namespace }) => namespace === row.namespace);
    const logIn = () => population.logInAs(row);
    if (needsToken) cases.push({ kind: 'entity with another token', reports: { who: [row] }, logIn, path: row.path });
  }

  for (const { kind, name, reports, logIn, path } of cases) {
    const auth = await logIn();
    const requests = requestsOf(cluster).filter((request) => !path || request.path === path);
    const real = await Promise.all(requests.map((request) => observe(root.url, auth, request)));
    for (const outcome of real) report.count(`requests: ${outcome}`);
    if (real.some((outcome) => outcome !== 'denied')) report.count(`clients with access: ${kind}`);
    for (const [source, rows] of Object.entries(reports)) {
      const reported = requests.map((request) => predict(rows, request));
      report.count(`comparisons: ${source}`);
      check(isDeepStrictEqual(reported, real), `${source} is wrong: ${kind}`, {
        name,
        real,
        reported,
        rows: requests.map((request) => rulesFor(rows, request.path)[0]),
      });
    }
  }
}

const { seed: first, seeds: count } = await readOptions({ seed: 1, seeds: 500 });
const report = new Report();
for (let seed = first; seed < first + count; seed++) {
  const server = await startDevServer();
  try {
    await checkCluster(await generate(new Client(server.url, server), new SeededRandom(seed)), report, seed);
    report.count('seeds');
  } catch (error) {
    report.check(false, `a seed stopped: ${error.message}`, { scenario: { seed }, got: error.stack });
  } finally {
    await server.stop();
  }
}
report.finish();
