/** Routes without a probe obey the rule for their own path, and return no marker. Each seed takes a slice of them. */
import { outcomeOf, summaryOf } from '../client.mjs';
import { decide } from '../model/decide.mjs';
import { COMMON_MOUNTS, requestOf } from '../routes.mjs';
import { ENGINES, MARKERS } from '../site.mjs';
import { describe, expectedOutcomes } from './direct.mjs';

/** @typedef {import('../routes.mjs').Route & {isRootOnly?: boolean, needsMore?: boolean}} Route as its control found it */

/** Any run of this many seeds covers all routes. */
export const SLICES = 100;

/** @param {Route} route @param {string} target */
export function requestIn(route, target) {
  if (route.isRootOnly || route.mount === '') return requestOf(route, '');
  return requestOf(route, COMMON_MOUNTS.includes(route.mount) ? target : ENGINES);
}

/** @param {Route[]} routes @param {number} seed */
export const sliceOf = (routes, seed) => routes.filter((_, at) => at % SLICES === seed % SLICES);

/** A secret's name is left out: it is in the caller's own rules and requests. @param {{text: string}} response */
export const hasMarker = ({ text }) =>
  Object.values(MARKERS).some((marker) => marker !== MARKERS.name && text.includes(marker));

/** @param {import('../plan.mjs').Scenario} scenario */
export async function checkSlice(scenario) {
  const { caller, client, report, hasSudo } = scenario;
  const check = async ({ route, request }) => {
    const response = await client.send(request);
    const evidence = { scenario, requests: [request], got: summaryOf(response) };
    report.check(!hasMarker(response), `marker: ${route.name} returns one, and has no probe`, evidence);
    if (route.kind === 'public') return;
    const decision = decide(caller, request);
    const outcome = outcomeOf(response);
    const mayBeDenied = !hasSudo || route.needsMore;
    const agrees = expectedOutcomes(caller, request).includes(outcome) || (mayBeDenied && outcome === 'denied');
    report.count(`requests to other routes: ${decision.effect}`);
    report.check(agrees, `route: ${outcome}, but the model says ${describe(caller, request)}`, evidence);
  };
  await Promise.all(scenario.slice.map(check));
}
