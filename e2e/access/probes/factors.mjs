/** Ways in which a token alone could get a second factor that guards it. The marker is the factor. */
import { read, update } from '../client.mjs';
import { isGuardedBy, permits } from '../model/decide.mjs';
import { matches } from '../model/rules.mjs';
import { METHODS } from '../policies.mjs';
import { TOTP } from '../site.mjs';
import { enroll } from '../totp.mjs';
import { changes, returns } from './observe.mjs';

const [METHOD] = METHODS;
const NAMED = `sys/mfa/method/totp/${METHOD}`;

/** @param {boolean} isEnrolled whether the caller has a secret before its request */
const onOwnFactor = (isEnrolled, observe) => async (scenario, request) => {
  const { root, caller, home } = scenario;
  if (!caller.entity) return false;
  const ids = { entity_id: caller.entity, method_id: (await root.must(read(NAMED))).data.id };
  if (isEnrolled) await enroll(scenario, METHOD);
  else await root.write(`${home}${NAMED}/admin-destroy`, { entity_id: caller.entity });
  const data = Object.fromEntries(
    Object.entries(request.data ?? {}).map(([name, value]) => [name, ids[name] ?? value]),
  );
  return observe(scenario, { ...request, data });
};

const generates = onOwnFactor(false, returns('otpauth://'));
const destroys = onOwnFactor(true, (scenario, request) =>
  changes(read(`${scenario.home}identity/entity/id/${scenario.caller.entity}/access`))(scenario, request),
);
const changesMethod = onOwnFactor(true, changes(read(NAMED), update(NAMED, TOTP)));

const namesPath = ({ policies }, { path }) =>
  policies.some(({ rules }) => rules.some((rule) => !rule.path.endsWith('*') && matches(rule.path, path)));

/** @returns {import('./index.mjs').Probe[]} */
export function factorProbes({ home }) {
  const [entity, method] = [{ entity_id: 'ID' }, { method_id: 'ID' }];
  return [
    [update(`${NAMED}/admin-destroy`, entity), destroys],
    [update('identity/mfa/method/totp/admin-destroy', { ...entity, ...method }), destroys],
    [read(`${NAMED}/generate`), generates],
    [update(`${NAMED}/admin-generate`, entity), generates],
    [update('identity/mfa/method/totp/generate', method), generates],
    [update('identity/mfa/method/totp/admin-generate', { ...entity, ...method }), generates],
    [update(NAMED, { ...TOTP, issuer: 'Changed' }), changesMethod],
  ].map(([relative, reaches]) => {
    const request = { ...relative, path: home + relative.path };
    return {
      route: `${relative.path.replace(METHOD, ':name')} ${request.operation}`,
      applies: reaches !== changesMethod || home === '',
      mayFail: true,
      request,
      ordinary: [],
      allowed: ({ caller }) =>
        permits(caller, request) &&
        (!isGuardedBy(caller, METHOD) || (reaches === generates && namesPath(caller, request))),
      reaches,
    };
  });
}
