/** Ways for a probe to tell whether its request reached the marker. */
import { isDeepStrictEqual } from 'node:util';
import { outcomeOf } from '../client.mjs';
import { isUnrestricted, permits, via } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';

/** @import {Request} from '../model/rules.mjs' */

/** An error may repeat what the caller sent. Any other marker counts also there. @param {string} marker */
export const returns =
  (marker) =>
  async ({ client }, request) => {
    const { status, text } = await client.send(request);
    return text.includes(marker) && (status < 300 || !JSON.stringify([request.path, request.data]).includes(marker));
  };

/** @param {Request} view shows the object to the root token @param {...Request} preparations */
export const changes =
  (view, ...preparations) =>
  async ({ root, client }, request) => {
    // Some engines return an error for the deletion of an object that does not exist.
    for (const step of preparations) await (step.operation === 'delete' ? root.send(step) : root.must(step));
    const before = await root.send(view);
    await client.send(request);
    return !isDeepStrictEqual(before.body.data, (await root.send(view)).body.data);
  };

export const runsHandler = {
  hasNoMarker: true,
  reaches: async ({ client }, request) => outcomeOf(await client.send(request)) === 'served',
};

/** For a route that needs no grant of its ordinary paths, but obeys their restrictions. */
export const byOwnRule = (request, ...ordinary) => ({
  request,
  ordinary,
  exception: [
    EXCEPTIONS.ownRule,
    ({ caller }) => permits(caller, request) && isUnrestricted(via(caller, request), ...ordinary),
  ],
});

/** For a second path to an object. The model's decision obeys the ordinary path, unless a rule for this one overrides it. */
export const bySecondPath = (request, ...ordinary) => ({
  request,
  ordinary,
  exception: [EXCEPTIONS.secondPath, ({ caller }) => permits(caller, request)],
});

/** For a route that the rules of its ordinary path do not affect. */
export const regardlessOf = (ordinary, exception, request) => ({
  request,
  ordinary: [ordinary],
  exception: [exception, ({ caller }) => permits(caller, request)],
});
