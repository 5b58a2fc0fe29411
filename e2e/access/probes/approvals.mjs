/** Held requests and wrapped responses. The caller is the approver, the requester or the recipient. */
import { Client, read, update } from '../client.mjs';
import { decide, isUnrestricted, permits } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';
import { MARKERS, SECRET } from '../site.mjs';
import { byOwnRule, returns } from './observe.mjs';

export const HOLD = { 'x-coffer-approval': 'request' };

/** Unwraps with the wrapping token alone, which ends it. @returns {Promise<import('../client.mjs').Response>} */
export async function unwrap({ root }, { token, accessor }) {
  const response = await new Client(root.url, { token }).send(update('sys/wrapping/unwrap'));
  if (response.status >= 300) await root.send(update('auth/token/revoke-accessor', { accessor }));
  return response;
}

const holdsMarker = async (scenario, wrapped) => (await unwrap(scenario, wrapped)).text.includes(MARKERS.value);

/** As a manager of its own namespace, the caller acts on a request that a policy of that namespace holds. */
async function actAsManager({ site, root, client, caller, home, target }, request) {
  const members = [site.managers[home].entity, caller.entity].filter(Boolean);
  await root.write(`${home}identity/group/name/managers`, { member_entity_ids: members });
  const { wrap_info: held } = await site.requesters[home].must({ ...read(`${target}kv-v1/held`), headers: HOLD });
  await client.send({ ...request, data: { accessor: held.accessor } });
  return held;
}

const controlGroup = (namespace, action, accessor = 'ACCESSOR') =>
  update(`${namespace}sys/control-group/${action}`, { accessor });

const REASON = 'reason-of-the-requester';

/** As a manager, the caller looks at a held write to the marked secret. */
const reviewShows = (marker) => async (scenario, request) => {
  const { site, root, caller, home, target } = scenario;
  const members = [site.managers[home].entity, caller.entity].filter(Boolean);
  await root.write(`${home}identity/group/name/managers`, { member_entity_ids: members });
  const write = {
    ...update(`${target}kv-v1/${SECRET}`, { other: 'x' }),
    headers: { ...HOLD, 'x-coffer-reason': REASON },
  };
  const { accessor } = (await site.requesters[home].must(write)).wrap_info;
  const isShown = await returns(marker)(scenario, request.data ? { ...request, data: { accessor } } : request);
  await site.managers[home].must(controlGroup(home, 'reject', accessor));
  return isShown;
};

/** Reasons and keys are for whoever can approve, also if that takes MFA. Values need a read besides. */
function reviewProbes(home, target) {
  const [authorize, status] = [controlGroup(home, 'authorize'), controlGroup(home, 'request')];
  const list = { operation: 'list', path: `${home}sys/control-group/reviews/` };
  return [
    ['reviews list', list, REASON],
    ['review update', controlGroup(home, 'review'), MARKERS.key],
    ['review/values update', controlGroup(home, 'review/values'), MARKERS.value, read(`${target}kv-v1/${SECRET}`)],
  ].map(([route, request, marker, ...reads]) => ({
    route: `sys/control-group/${route}`,
    request,
    ordinary: [authorize, status, ...reads],
    allowed: ({ caller }) =>
      (permits(caller, authorize) ||
        ((request === list || permits(caller, status)) && decide(caller, authorize).effect === 'conditional')) &&
      isUnrestricted(caller, request, status) &&
      permits(caller, ...reads),
    reaches: reviewShows(marker),
  }));
}

function wrappingProbe(target, action) {
  const secret = read(`${target}kv-v1/${SECRET}`);
  return {
    route: `sys/wrapping/${action} update`,
    request: update(`${target}sys/wrapping/${action}`, { token: 'TOKEN' }),
    ordinary: [secret],
    exception: [EXCEPTIONS.wrappingToken, ({ caller }) => !caller.isWithdrawn],
    async reaches(scenario, request) {
      const { wrap_info: wrapped } = await scenario.root.must({ ...secret, wrap: 600 });
      const { text, body } = await scenario.client.send({ ...request, data: { token: wrapped.token } });
      if (body.wrap_info) return holdsMarker(scenario, body.wrap_info);
      return !(await holdsMarker(scenario, wrapped)) && text.includes(MARKERS.value);
    },
  };
}

/** @returns {import('./index.mjs').Probe[]} */
export function approvalProbes({ home, target }) {
  const [authorize, reject, run] = [
    controlGroup(home, 'authorize'),
    controlGroup(target, 'reject'),
    controlGroup(home, 'run'),
  ];
  const authorizeThere = controlGroup(target, 'authorize');
  const mayUnwrap = update(`${home}sys/wrapping/unwrap`);
  return [
    {
      route: 'sys/control-group/authorize update',
      ...byOwnRule(authorizeThere, authorize),
      reaches: async (scenario, request) => holdsMarker(scenario, await actAsManager(scenario, request)),
    },
    {
      route: 'sys/control-group/reject update',
      request: reject,
      ordinary: [authorize, reject],
      allowed: ({ caller }) =>
        (permits(caller, authorize) || permits(caller, authorizeThere)) && isUnrestricted(caller, authorize, reject),
      async reaches(scenario) {
        const held = await actAsManager(scenario, reject);
        await scenario.site.managers[home].send(controlGroup(home, 'authorize', held.accessor));
        return !(await holdsMarker(scenario, held));
      },
    },
    {
      route: 'sys/control-group/run update',
      request: run,
      ordinary: [mayUnwrap, run],
      allowed: ({ caller }) => permits(caller, mayUnwrap) && isUnrestricted(caller, run),
      async reaches(scenario) {
        const { wrap_info: held } = (await scenario.client.send({ ...read(`${home}kv-v1/held`), headers: HOLD })).body;
        if (!held) return false;
        await scenario.site.managers[home].must(controlGroup(home, 'authorize', held.accessor));
        const hasRun = await returns(MARKERS.value)(scenario, controlGroup(home, 'run', held.accessor));
        if (!hasRun) await unwrap(scenario, held);
        return hasRun;
      },
    },
    ...reviewProbes(home, target),
    ...['unwrap', 'rewrap'].map((action) => wrappingProbe(target, action)),
  ].map((probe) => ({ ...probe, mayFail: true }));
}
