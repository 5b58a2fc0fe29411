/** What a seed draws: the caller, the requests, and policies whose rules bear on those requests. */
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { requestIn, sliceOf } from './checks/routes.mjs';
import { list, read, remove, update } from './client.mjs';
import { ALL, RESTRICTIONS, drawOptions, drawPattern, drawRule } from './policies.mjs';
import { PROBE_SETS } from './probes/index.mjs';
import { isExecuted } from './routes.mjs';
import { NAMESPACES, SECRET } from './site.mjs';
import { vary } from './variations.mjs';

/** @import {Policy} from './model/decide.mjs' */

/** The test's own requests. No drawn rule has one of these paths. */
const ALWAYS_GRANTED = [
  ...['auth/token/create', 'auth/token/create-orphan', 'auth/token/create/job', 'auth/token/revoke-self'],
  ...['sys/internal/explain', 'sys/capabilities-self', 'kv-v1/open'],
];

const KINDS = Object.keys(RESTRICTIONS);

const below = (namespace) => NAMESPACES.filter((each) => each.startsWith(namespace));

/**
 * A login has `base` and `guard`. The policy `team` of each namespace comes from a group there.
 *
 * @param {string} home the caller's namespace
 * @param {(namespace: string) => string[] | undefined} wideGrant the capabilities on `*`
 * @returns {Policy[]}
 */
export function basePolicies(home, wideGrant) {
  const granting = below(home).map((namespace) => {
    const rules = below(namespace).flatMap((each) =>
      ALWAYS_GRANTED.map((path) => ({ path: each + path, capabilities: ALL })),
    );
    rules.push({ path: `${namespace}kv-v1/held`, capabilities: ['read'], approval: true });
    const capabilities = wideGrant(namespace);
    if (capabilities) rules.push({ path: `${namespace}*`, capabilities });
    return { namespace, name: namespace === home ? 'base' : 'team', rules };
  });
  return [...granting, ...['guard', 'team'].map((name) => ({ namespace: home, name, rules: [] }))];
}

/** Adds rules of one kind for the requests. Some get a second rule for the same path, which is merged with the first. */
function restrict(random, policies, requests, kind = random.pick(KINDS)) {
  for (const { path, operation } of requests) {
    const reaching = policies.filter(({ namespace }) => path.startsWith(namespace));
    if (reaching.length === 0) continue;
    const { namespace, rules } = random.chance(400)
      ? policies.find(({ name }) => name === 'guard')
      : random.pick(reaching);
    const pattern = namespace + drawPattern(random, path.slice(namespace.length));
    if (ALWAYS_GRANTED.some((granted) => pattern.endsWith(granted))) continue;
    rules.push(drawRule(random, pattern, operation, kind));
    if (!random.chance(kind === 'wrapping' ? 700 : 300)) continue;
    const second = random.pick(policies.filter((policy) => policy.namespace === namespace));
    second.rules.push(drawRule(random, pattern, operation, random.pick([kind, kind, random.pick(KINDS)])));
  }
}

/** How the caller gets its token: a login, and then each token creates the next. */
function drawLineage(random, { home, target }) {
  const login = random.pick(['service', 'service', 'service', 'service', 'batch', 'session']);
  if (login !== 'service' || random.chance(400)) return { login, creations: [] };
  const last = random.pick(['child', 'orphan', 'role', 'batch', target === home ? 'child' : 'namespace']);
  return { login, creations: random.chance(250) ? [random.pick(['child', 'orphan', 'role']), last] : [last] };
}

/**
 * @param {number} seed
 * @param {import('./checks/routes.mjs').Route[]} routes those without a probe
 */
export function drawPlan(seed, routes) {
  const random = new SeededRandom(seed);
  const home = random.pick(['', '', '', 'a/', 'a/', 'a/b/']);
  const target = random.pick(below(home));
  const traits = {
    seed,
    home,
    target,
    ...drawLineage(random, { home, target }),
    createsWithSudo: seed % 3 === 0,
    isMerged: random.chance(400),
    hasNestedGroups: random.chance(300),
    hasSudo: random.chance(850),
    isEnrolled: random.chance(750),
    isAudited: random.chance(120),
    node: random.pick(['leader', 'standby', 'lagging standby']),
  };
  const direct = [
    read(`${target}kv-v1/${SECRET}`),
    read(`${target}kv-v2/data/${SECRET}`),
    list(`${target}${random.pick(['kv-v1', 'kv-v2/metadata'])}/hr/`),
    update(`${target}kv-v1/dev/app`),
    random.pick([update, remove])(`${target}kv-v1/dev/app`),
  ].map((request) => drawOptions(random, request));
  const probes = PROBE_SETS.flatMap((set) => {
    const usable = set(traits).filter((probe) => probe.applies !== false && (!probe.isSlow || random.chance(100)));
    return random.sample(usable, 1);
  });
  const wideGrant = (namespace) =>
    random.pick(
      namespace === home && home !== target
        ? [ALL, ALL, undefined, undefined, ['list', 'sudo']]
        : [...Array(7).fill(ALL), undefined],
    );
  const policies = basePolicies(home, wideGrant);
  const fixed = new Set(policies.flatMap(({ rules }) => rules));
  for (const request of direct) {
    if (random.chance(450)) restrict(random, policies, [request]);
    if (request.wrap && random.chance(400)) restrict(random, policies, [request], 'wrapping');
    if (request.data && random.chance(250)) restrict(random, policies, [request], 'parameters');
  }
  for (const { request, ordinary } of probes) {
    if (random.chance(750)) restrict(random, policies, random.chance(300) ? ordinary : random.sample(ordinary, 1));
    if (random.chance(ordinary.length > 0 ? 150 : 500)) restrict(random, policies, [request]);
  }
  for (const policy of policies) {
    const isGivenToTokens = policy.name === 'base' || policy.namespace !== home;
    const drawn = policy.rules.filter((rule) => !fixed.has(rule));
    vary(random, policy, drawn, !isGivenToTokens || traits.creations.length === 0);
  }
  // A generator of its own, so that a new route changes little of what a seed draws.
  const forSlice = random.fork();
  const own = traits.creations.includes('namespace') ? target : home;
  const slice = sliceOf(routes, seed)
    .filter(isExecuted)
    .map((route) => ({
      route,
      request: requestIn(route, route.traits.includes('namespace-of=caller') ? own : target),
    }));
  for (const { route, request } of slice)
    if (route.kind !== 'public' && forSlice.chance(400)) restrict(forSlice, policies, [request]);
  for (const rule of traits.hasSudo ? [] : policies.flatMap(({ rules }) => rules))
    if (!rule.path.includes('auth/token/create'))
      rule.capabilities = rule.capabilities.filter((each) => each !== 'sudo');
  for (const rule of traits.createsWithSudo ? [] : fixed)
    if (rule.path.startsWith(`${home}auth/token/create`))
      rule.capabilities = rule.capabilities.filter((each) => each !== 'sudo');
  return { ...traits, traits, random, direct, probes, slice, policies };
}

/**
 * A plan at work.
 *
 * @typedef {ReturnType<drawPlan> & {
 *   site: import('./site.mjs').Site, root: import('./client.mjs').Client, report: import('./report.mjs').Report,
 *   caller: import('./caller.mjs').LiveCaller, client: import('./client.mjs').Client }} Scenario
 */
