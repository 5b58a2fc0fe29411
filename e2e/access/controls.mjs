/** Shows, before the seeds, that the test exercises every route: a denial says nothing about a request that never works. */
import { SESSION_CHILD, withCaller } from './caller.mjs';
import { nameOf } from './checks/markers.mjs';
import { SLICES, hasMarker, requestIn, sliceOf } from './checks/routes.mjs';
import { lock } from './checks/withdrawal.mjs';
import { Client, outcomeOf, read, summaryOf } from './client.mjs';
import { basePolicies } from './plan.mjs';
import { ALL } from './policies.mjs';
import { PROBE_SETS } from './probes/index.mjs';
import { ROUTES, isExecuted, needsProbe } from './routes.mjs';
import { ENGINES, MARKERS, SECRET } from './site.mjs';

const CONCURRENCY = 16;
const TRAITS = { home: '', target: 'a/', login: 'service', creations: [], node: 'leader', isAudited: true };
const FULL_RIGHTS = { ...TRAITS, policies: basePolicies('', () => ALL) };
const PROBES = PROBE_SETS.flatMap((set) => set(TRAITS));

/** Seeds use these as a lineage and a withdrawal. Signing in writes the session, and Lock deletes it. */
const SESSION_ROUTES = /^(\/ui\/v1\/|sys\/internal\/ui\/session )/;
/** Every seed compares it with the model. */
const EXPLAIN = 'sys/internal/explain update';

/** Each probe reaches its marker with full rights, and not with an invalid token. */
async function controlProbes(scenario, probes, report) {
  const client = new Client(scenario.client.url, { token: 'invalid' });
  for (const probe of probes) {
    const check = (holds, kind) => report.check(holds, `control: the probe of ${nameOf(probe)} ${kind}`);
    check(
      ROUTES.some(({ name }) => name === probe.route),
      'is not in the route table',
    );
    check(await probe.reaches(scenario, probe.request), 'misses its marker with full rights');
    check(!(await probe.reaches({ ...scenario, client }, probe.request)), 'reaches its marker with an invalid token');
  }
}

async function controlSession(scenario, report) {
  const shows = async (path, marker) => (await scenario.client.send(read(path))).text.includes(marker);
  const shown = async () => [
    await shows(`kv-v1/${SECRET}`, MARKERS.value),
    await shows('sys/internal/ui/session', SESSION_CHILD),
  ];
  report.check((await shown()).every(Boolean), 'control: a session misses its markers');
  await lock(scenario);
  report.check(!(await shown()).some(Boolean), 'control: a locked session reaches a marker');
}

const isRouted = ({ status, text }) => status !== 405 && !/unsupported path|no handler for route/.test(text);

/** Notes on the route what seeds need to know of it. @returns {Promise<string>} how far the test exercises it */
async function controlRoute({ root, managers, requesters }, noRights, route, report) {
  const send = (client) => client.send(requestIn(route, ENGINES));
  const check = (holds, kind, response) =>
    report.check(holds, `control: ${route.name} ${kind}`, { got: summaryOf(response) });
  let denial = await send(noRights);
  route.isRootOnly = denial.status === 400 && /namespace|^$/.test(denial.text);
  if (route.isRootOnly) denial = await send(noRights);
  if (route.kind === 'public') {
    check(isRouted(denial) && !hasMarker(denial), 'is not routed, or returns a marker', denial);
    return 'public, and returns no marker';
  }
  check(outcomeOf(denial) === 'denied', 'is not denied without rights', denial);
  if (!isExecuted(route)) {
    const held = await send(requesters['']);
    check(outcomeOf(held) === 'approval', 'does not ask for the approval that its rule requires', held);
    return 'denied or held by its own rule, never executed';
  }
  let response = await send(managers['']);
  route.needsMore = outcomeOf(response) === 'denied';
  if (route.needsMore) response = await send(root);
  check(
    outcomeOf(response) === 'served' && isRouted(response),
    'does not get to its handler with full rights',
    response,
  );
  check(!hasMarker(response), 'returns a marker, and has no probe', response);
  return `executed under its own rule, with ${response.status < 300 ? 'success' : 'an error for the empty request'}`;
}

/**
 * @param {import('./site.mjs').Site} site
 * @param {import('./report.mjs').Report} report
 * @param {number[]} seeds a run too short for all routes leaves out the controls that it does not need
 * @returns {Promise<import('./checks/routes.mjs').Route[]>} the routes of which each seed takes a slice
 */
export async function runControls(site, report, seeds) {
  const probes = PROBES.filter(({ isSlow }) => !isSlow || seeds.length >= SLICES);
  await site.audited(() => withCaller(site, FULL_RIGHTS, (scenario) => controlProbes(scenario, probes, report)));
  await withCaller(site, { ...FULL_RIGHTS, login: 'session' }, (scenario) => controlSession(scenario, report));
  const others = [];
  for (const route of ROUTES) {
    const probe = PROBES.find((each) => each.route === route.name);
    if (probe) report.count(`routes: probed ${probe.hasNoMarker ? 'by their status' : 'with a marker'}`);
    else if (SESSION_ROUTES.test(route.name)) report.count('routes: used by web UI sessions');
    else if (needsProbe(route) && route.name !== EXPLAIN) report.check(false, `control: ${route.name} needs a probe`);
    else others.push({ ...route });
  }
  const noRights = await site.person('', 'no-rights', []);
  const queue = new Set(seeds.flatMap((seed) => sliceOf(others, seed))).values();
  const work = async () => {
    for (const route of queue) report.count(`routes: ${await controlRoute(site, noRights, route, report)}`);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return others;
}
