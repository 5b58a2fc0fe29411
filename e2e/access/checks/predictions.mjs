/** `explain`, the capability checks and the evaluation behind `import verify` agree with the real response. */
import { decide, mayBeStricter } from '../model/decide.mjs';
import { METHODS } from '../policies.mjs';
import { enroll } from '../totp.mjs';
import { canMeet } from './direct.mjs';

/** @import {Scenario} from '../plan.mjs' */

const canPass = ({ isEnrolled }, caller, decision) =>
  canMeet(caller, decision) && (isEnrolled || decision.mfa.length === 0);

async function checkExplain(scenario, request) {
  const { caller, client, root, random, report } = scenario;
  const { namespace, accessor } = caller;
  const question = {
    path: request.path.slice(namespace.length),
    operation: request.operation,
    parameters: request.data,
    wrap_ttl: request.wrap,
  };
  const [sender, subject] = accessor && random.chance(300) ? [root, { accessor }] : [client, {}];
  const { data } = await sender.write(`${namespace}sys/internal/explain`, { ...question, ...subject });
  const decision = decide(caller, request);
  const { effect, mfa } = decision;
  const evidence = { scenario, requests: [request], got: [data.allowed, data.decision, data.message] };
  const isHopeless = effect === 'conditional' && !canPass(scenario, caller, decision);
  const isAllowed = effect === 'permit' || (effect === 'conditional' && !isHopeless);
  const described = isHopeless ? `${mfa.length > 0 ? 'MFA' : 'an approval'} that cannot pass` : effect;
  report.check(data.allowed === isAllowed, `explain: allowed is ${data.allowed} for ${described}`, evidence);
  report.check(isHopeless || data.decision === effect, `explain: decision is ${data.decision} for ${effect}`, evidence);
}

/** Capabilities say nothing about conditions, parameters or wrapping. */
async function checkCapabilities(scenario, requests) {
  const { caller, client, root, random, report } = scenario;
  const { namespace, token, accessor } = caller;
  const ways = [
    [client, 'capabilities-self'],
    token && [root, 'capabilities', { token }],
    accessor && [root, 'capabilities-accessor', { accessor }],
  ];
  const [sender, route, subject] = random.pick(ways.filter(Boolean));
  const paths = requests.map(({ path }) => path.slice(namespace.length));
  const { data } = await sender.write(`${namespace}sys/${route}`, { paths, ...subject });
  for (const [at, request] of requests.entries()) {
    const { effect, reason = effect } = decide(caller, request);
    if (['parameters', 'wrapping'].includes(reason) || (effect === 'conditional' && !caller.entity)) continue;
    const got = data[paths[at]];
    const agrees = got.includes(request.operation) === ['permit', 'conditional'].includes(effect);
    report.check(agrees, `capabilities: wrong for ${reason}`, { scenario, requests: [request], got });
  }
}

/** Another server's log names a token's policies and entity, but not its type or creator. */
async function checkEvaluation(scenario, requests) {
  const { caller, root, report } = scenario;
  const token = {
    policies: caller.tokenPolicies,
    entity_id: caller.entity,
    token_namespace: caller.namespace,
    client_address: '127.0.0.1',
  };
  const recorded = requests.map(({ path, operation, data, wrap }) => ({
    ...token,
    path,
    operation,
    parameters: data,
    wrap_ttl: wrap,
  }));
  const { data } = await root.write('sys/import-evaluate', { requests: recorded });
  for (const [at, request] of requests.entries()) {
    const decision = decide({ ...caller, creator: undefined }, request);
    const { effect } = decision;
    const conditional = canPass(scenario, { entity: caller.entity }, decision) ? 'unknown' : 'deny';
    const expected = { permit: 'allow', conditional }[effect] ?? 'deny';
    const got = data.results[at];
    report.check(got.decision === expected, `import-evaluate: ${got.decision} for ${effect}, not ${expected}`, {
      scenario,
      requests: [request],
      got,
    });
  }
}

/** The tools are compared with the model, as the real responses to the same requests are. @param {Scenario} scenario */
export async function checkPredictions(scenario) {
  const { caller, direct, isEnrolled } = scenario;
  const needed = [caller, { ...caller, creator: undefined }].flatMap((each) =>
    direct.flatMap((request) => decide(each, request).mfa),
  );
  for (const method of METHODS)
    if (isEnrolled && caller.entity && needed.includes(method)) await enroll(scenario, method);
  const exact = direct.filter((request) => !mayBeStricter(caller, request));
  for (const request of exact) await checkExplain(scenario, request);
  if (exact.length > 0) await checkCapabilities(scenario, exact);
  await checkEvaluation(scenario, direct);
}
