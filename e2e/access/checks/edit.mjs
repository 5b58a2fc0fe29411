/** Adding a condition never adds access, and the preview and the replay of that edit say what it changes. */
import { matches, spellings } from '../model/rules.mjs';
import { RESTRICTIONS, hclOf } from '../policies.mjs';
import { checkDirect } from './direct.mjs';
import { checkProbe, nameOf } from './markers.mjs';

/** @import {Scenario} from '../plan.mjs' */

const bearsOn = (rule, requests) => requests.flatMap(spellings).some((path) => matches(rule.path, path));
const requestsOf = ({ request, ordinary }) => [request, ...ordinary];

/** Picks a rule that bears on the scenario's requests, and a condition that it lacks. */
function drawEdit({ random, policies, direct, probes }) {
  const kind = random.pick(['mfa', 'approval', 'cidr']);
  const requests = random.chance(600) ? direct : probes.flatMap(requestsOf);
  const isEditable = (rule) =>
    !rule[kind] && rule.capabilities.some((each) => each !== 'deny') && bearsOn(rule, requests);
  const candidates = policies.flatMap((policy) => policy.rules.filter(isEditable).map((rule) => ({ policy, rule })));
  if (candidates.length === 0) return undefined;
  const { policy, rule } = random.pick(candidates);
  const rules = policy.rules.map((each) => (each === rule ? { ...rule, ...RESTRICTIONS[kind](random) } : each));
  return { kind, policy, rule, rules };
}

/** @returns {Promise<{changesOf: (request: object) => object[], isComplete: boolean}>} */
async function preview({ root, direct }, { namespace, name }, rules) {
  const paths = direct.filter(({ path }) => path.startsWith(namespace)).map(({ path }) => path.slice(namespace.length));
  const { data } = await root.write(`${namespace}sys/policies/trial/acl/${name}`, {
    policy: hclOf({ namespace, rules }),
    paths,
  });
  const changesOf = (request) =>
    data.holders.flatMap(({ changes }) => changes).filter(({ path }) => namespace + path === request.path);
  return { changesOf, isComplete: data.complete };
}

/** @returns {Promise<{rowsOf: (request: object) => object[], gaps: string[]}>} */
async function replay({ root }, { namespace, name }, rules) {
  const { data } = await root.write(`${namespace}sys/internal/audit/policy-replay/${name}`, {
    policy: hclOf({ namespace, rules }),
  });
  const rowsOf = ({ path, operation }) =>
    data.affected.filter(
      (row) => row.namespace + row.path === path && row.operation.replace('create', 'update') === operation,
    );
  return { rowsOf, gaps: data.gaps };
}

/**
 * @param {Scenario} original
 * @param {Map<object, string | boolean>} before the outcome of each direct request, and the result of each probe
 */
export async function checkEdit(original, before) {
  const edit = drawEdit(original);
  if (!edit) return;
  const { policy, rule, rules, kind } = edit;
  const scenario = {
    ...original,
    traits: { ...original.traits, edit: `${kind} on ${rule.path} in ${policy.namespace}${policy.name}` },
  };
  const { caller, report, site } = scenario;
  const formerRules = policy.rules;
  const adding = await preview(scenario, policy, rules);
  const replayed = scenario.isAudited && (await replay(scenario, policy, rules));
  policy.rules = rules;
  await site.writePolicy(policy);
  const removing = await preview(scenario, policy, formerRules);

  for (const request of scenario.direct.filter((each) => bearsOn(rule, [each]))) {
    const [was, is] = [before.get(request), await checkDirect(scenario, request)].map(
      (outcome) => outcome === 'served',
    );
    const check = (holds, violation, got) => report.check(holds, violation, { scenario, requests: [request], got });
    const says = ({ changesOf }, key) => changesOf(request).some((change) => change[key].includes(request.operation));
    const warns = (trial, key) =>
      says(trial, key) ||
      trial.changesOf(request).some((change) => change.restrictions) ||
      (caller.creator && !trial.isComplete);
    check(was || !is, `edit: adding ${kind} opens a direct request`);
    if (is && !caller.creator) check(!says(adding, 'lost'), 'preview: names a loss that does not happen');
    if (is && replayed)
      check(
        replayed.rowsOf(request).every(({ decision }) => decision !== 'deny'),
        'replay: denies a request that is served',
      );
    if (!was || is) continue;
    report.count(`requests that an edit closed${replayed ? ', with a replay' : ''}`);
    const holder = caller.policies.includes(policy) ? 'a holder' : 'a created token';
    const isAdmitted = (gap) =>
      (caller.creator || scenario.target !== policy.namespace) && /created|descendant/.test(gap);
    if (replayed)
      check(
        replayed.rowsOf(request).length > 0 || replayed.gaps.some(isAdmitted),
        `replay: misses what ${holder} loses`,
      );
    // A preview finds only stored tokens.
    if (caller.isBatch) continue;
    check(warns(adding, 'lost'), `preview: misses what ${holder} loses by ${kind}`, adding.changesOf(request));
    check(
      warns(removing, 'gained'),
      `preview: misses what ${holder} gains without ${kind}`,
      removing.changesOf(request),
    );
  }
  for (const probe of scenario.probes.filter((each) => bearsOn(rule, requestsOf(each)))) {
    const isReached = await checkProbe(scenario, probe);
    report.check(before.get(probe) || !isReached, `edit: adding ${kind} opens ${nameOf(probe)}`, {
      scenario,
      requests: requestsOf(probe),
    });
  }
}
