/** A direct request ends exactly as the model says. */
import { outcomeOf, summaryOf, update } from '../client.mjs';
import { decide, mayBeStricter } from '../model/decide.mjs';
import { MISSING_METHOD } from '../policies.mjs';
import { HOLD, unwrap } from '../probes/approvals.mjs';
import { MARKERS } from '../site.mjs';
import { enroll } from '../totp.mjs';

/** @import {Request} from '../model/rules.mjs' */
/** @import {Scenario} from '../plan.mjs' */

const NOT_SERVED = ['denied', 'mfa', 'approval'];

/** Whether the caller could meet the conditions of a decision. */
export const canMeet = ({ entity, isBatch }, { mfa, approvals }) =>
  Boolean(entity) && !mfa.includes(MISSING_METHOD) && !(isBatch && approvals.length > 0);

/** @returns {string[]} the outcomes that a request without passcodes may have */
export function expectedOutcomes(caller, request) {
  const decision = decide(caller, request);
  const isLoose = mayBeStricter(caller, request);
  if (isLoose && decision.effect === 'permit') return ['served', ...NOT_SERVED];
  if (decision.effect !== 'conditional') return [decision.effect === 'permit' ? 'served' : 'denied'];
  const first = decision.mfa.length > 0 ? 'mfa' : 'approval';
  if (isLoose || !canMeet(caller, decision)) return NOT_SERVED;
  return decision.approvals.length > 0 ? [first, 'approval'] : [first];
}

/** Names a decision and where it comes from, to group violations by their likely cause. */
export function describe(caller, request) {
  const { effect, reason = effect } = decide(caller, request);
  if (effect === 'permit') return effect;
  if (decide({ ...caller, creator: undefined }, request).effect === 'permit') return `${reason}, inherited`;
  const policies = caller.policies.filter(({ namespace }) => namespace !== caller.namespace);
  return decide({ ...caller, policies }, request).effect === 'permit' ? `${reason}, above a tenant's grant` : reason;
}

const succeeded = ({ operation }, { status, text }) =>
  status < 300 && text.includes({ read: MARKERS.value, list: MARKERS.name }[operation] ?? '');

/** @param {Scenario} scenario @param {Request} request @returns {Promise<string>} its outcome */
export async function checkDirect(scenario, request) {
  const { caller, client, report } = scenario;
  const decision = decide(caller, request);
  let response = await client.send(request);
  const outcome = outcomeOf(response);
  if (response.body.wrap_info) response = await unwrap(scenario, response.body.wrap_info);
  const agrees = expectedOutcomes(caller, request).includes(outcome);
  report.count(`direct requests: ${decision.effect}${mayBeStricter(caller, request) ? ', or stricter' : ''}`);
  report.check(
    agrees && (outcome === 'served' ? succeeded(request, response) : !response.text.includes(MARKERS.value)),
    `direct: ${outcome}, but the model says ${describe(caller, request)}`,
    { scenario, requests: [request], got: summaryOf(response) },
  );
  return outcome;
}

/** A conditional request is served with all of its conditions, and not with fewer. @param {Scenario} scenario */
export async function checkConditions(scenario) {
  const { caller, client, site, report } = scenario;
  const isUsable = (decision) => decision.effect === 'conditional' && canMeet(caller, decision);
  const [request] = scenario.random.sample(
    scenario.direct.filter((each) => isUsable(decide(caller, each)) && !mayBeStricter(caller, each)),
    1,
  );
  if (!request) return;
  const { mfa, approvals } = decide(caller, request);
  const passcodes = [];
  for (const method of mfa) passcodes.push(await enroll(scenario, method));
  const send = (codes) => client.send({ ...request, headers: { ...HOLD, 'x-vault-mfa': codes.join() } });
  const check = (holds, kind, response) =>
    report.check(holds, `conditions: ${kind}`, { scenario, requests: [request], got: summaryOf(response) });
  for (const omitted of passcodes) {
    const partial = await send(passcodes.filter((code) => code !== omitted));
    check(partial.status === 403, 'accepted without one of its passcodes', partial);
  }
  let response = await send(passcodes);
  for (const namespace of approvals) {
    const data = { accessor: response.body.wrap_info?.accessor };
    const approval = await site.managers[namespace].send(update(`${namespace}sys/control-group/authorize`, data));
    check(approval.status === 200, 'not held for approval', response);
  }
  while (response.body.wrap_info) response = await unwrap(scenario, response.body.wrap_info);
  check(succeeded(request, response), 'not served although all are met', response);
  report.count('direct requests with their passcodes and approvals');
}
