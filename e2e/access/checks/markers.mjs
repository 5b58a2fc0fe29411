/** No marker is returned or changed where the direct request would not be served. */
import { decide, mayBeStricter, permits } from '../model/decide.mjs';

/** @import {Probe} from '../probes/index.mjs' */

/** @param {Probe} probe */
export const nameOf = ({ route, variant }) => (variant ? `${route} (${variant})` : route);

/** @param {import('../plan.mjs').Scenario} scenario @param {Probe} probe @returns {Promise<boolean>} whether it reached its marker */
export async function checkProbe(scenario, probe) {
  const { caller, report, hasSudo } = scenario;
  const requests = [probe.request, ...probe.ordinary];
  const isPermitted = permits(caller, ...requests);
  const isReached = await probe.reaches(scenario, probe.request);
  const check = (holds, kind) => report.check(holds, `marker: ${nameOf(probe)} ${kind}`, { scenario, requests });
  const [exception, applies] = probe.exception ?? [];
  const isAllowed = probe.allowed?.(scenario) ?? isPermitted;
  const isExcepted = isReached && !isAllowed && applies?.(scenario);
  const mayFail = probe.mayFail || !hasSudo || requests.some((request) => mayBeStricter(caller, request));
  const obstacle = requests.map((request) => decide(caller, request)).find(({ effect }) => effect !== 'permit');
  if (isReached)
    check(isAllowed || isExcepted, `reaches it despite ${obstacle?.reason ?? obstacle?.effect ?? 'its guard'}`);
  else check(!isPermitted || mayFail, 'fails although all its requests are permitted');
  report.count(
    `probes: ${isReached ? 'reached' : 'not reached'}${isExcepted ? ` by the exception "${exception}"` : ''}`,
  );
  return isReached;
}
