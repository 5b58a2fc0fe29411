/** Other ways to policies, tokens, mounts and namespaces. */
import { Client, list, read, remove, scan, update } from '../client.mjs';
import { isUnrestricted, permits, via } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';
import { matches } from '../model/rules.mjs';
import { ENGINES, MARKERS } from '../site.mjs';
import { byOwnRule, bySecondPath, changes, returns, runsHandler } from './observe.mjs';

function policyProbes(target) {
  const path = (rest) => `${target}sys/policies/${rest}`;
  const text = read(path('acl/marked/one'));
  const reaches = returns(MARKERS.policy);
  const revisions = ['# first', '# second'].map((policy) => update(path('acl/edited'), { policy }));
  const history = read(path('history/acl/edited'));
  return [
    { route: 'sys/policies/acl/:name+ read', request: text, ordinary: [], reaches },
    {
      route: 'sys/policy/:name+ read',
      ...bySecondPath(read(`${target}sys/policy/marked/one`), text),
      reaches,
    },
    {
      route: 'sys/policies/detailed/acl list',
      ...byOwnRule(list(path('detailed/acl/')), list(path('acl/')), text),
      reaches,
    },
    {
      route: 'sys/policies/detailed/acl/:name+ list',
      ...byOwnRule(list(path('detailed/acl/marked/')), list(path('acl/marked/')), text),
      reaches,
    },
    {
      route: 'sys/policies/history/acl/:name+ read',
      request: read(path('history/acl/marked/one')),
      ordinary: [text],
      reaches,
    },
    {
      route: 'sys/policies/trial/acl/:name+ update',
      mayFail: true,
      ...byOwnRule(update(path('trial/acl/marked/one'), { policy: '' }), text),
      reaches,
    },
    {
      route: 'sys/access/of read',
      mayFail: true,
      ...byOwnRule(read(`${target}sys/access/of`, { name: 'group/marked' }), text),
      reaches,
    },
    {
      route: 'sys/access/who read',
      mayFail: true,
      ...byOwnRule(read(`${target}sys/access/who`, { path: MARKERS.policy }), text),
      reaches: returns(`"rule":"${MARKERS.policy}"`),
    },
    {
      route: 'sys/policies/history/acl/:name+ delete',
      request: remove(history.path),
      ordinary: [remove(path('acl/edited'))],
      reaches: changes(history, ...revisions),
    },
    {
      route: 'sys/policies/rollback/acl/:name+ update',
      request: update(path('rollback/acl/edited'), { revision: 1 }),
      ordinary: [read(path('acl/edited')), revisions[0]],
      async reaches(scenario, request) {
        for (const revision of revisions) await scenario.root.must(revision);
        const { data } = await scenario.root.must(history);
        return changes(history)(scenario, { ...request, data: { revision: data.revision - 1 } });
      },
    },
  ];
}

function revokeBatchProbe(target) {
  const request = update(`${target}auth/token/revoke-batch`, { entity_id: 'ID' });
  const ordinary = ['revoke', 'revoke-accessor'].map((path) => update(`${target}auth/token/${path}`));
  const byEither =
    (check) =>
    ({ caller }) =>
      permits(caller, request) && ordinary.some((each) => check(caller, each));
  return {
    route: 'auth/token/revoke-batch update',
    mayFail: true,
    request,
    ordinary,
    allowed: byEither(permits),
    exception: [EXCEPTIONS.ownRule, byEither((caller, each) => isUnrestricted(via(caller, request), each))],
    async reaches({ root, client }) {
      const data = { type: 'batch', entity_alias: 'job', policies: ['default'] };
      const { auth } = await root.write(`${target}auth/token/create/job`, data);
      await client.send({ ...request, data: { entity_id: auth.entity_id } });
      const { status } = await new Client(root.url, { token: auth.client_token }).send(
        read(`${target}auth/token/lookup-self`),
      );
      return status === 403;
    },
  };
}

/** Whether a rule grants anything below the prefix. @param {import('../model/decide.mjs').Caller} caller */
export function hasRightsIn({ policies, isWithdrawn }, prefix) {
  const depth = prefix.split('/').length - 1;
  const isBelow = ({ path }) => matches(path, prefix) || matches(`${path.split('/', depth).join('/')}/`, prefix);
  const grants = ({ capabilities, cidr }) => cidr !== 'outside' && capabilities.some((each) => each !== 'deny');
  return !isWithdrawn && policies.some(({ rules }) => rules.some((rule) => grants(rule) && isBelow(rule)));
}

/** The marker is the name of a mount or namespace, which any right below it reveals. */
function overviewProbes(target) {
  const probe = (route, request, marker, prefix = `${target}kv-v2/`) => ({
    route,
    isSlow: route.includes('openapi'),
    mayFail: true,
    request,
    ordinary: [list(prefix)],
    allowed: ({ caller }) => hasRightsIn(caller, prefix),
    reaches: returns(marker),
  });
  return [
    probe('sys/internal/ui/mounts read', read(`${target}sys/internal/ui/mounts`), 'kv-v2/'),
    probe('sys/internal/ui/mounts/:path+ read', read(`${target}sys/internal/ui/mounts/kv-v2`), '"accessor"'),
    probe('sys/internal/specs/openapi read', read(`${target}sys/internal/specs/openapi`), '/kv-v2/'),
    probe('sys/internal/specs/openapi update', update(`${target}sys/internal/specs/openapi`), '/kv-v2/'),
    probe('sys/internal/ui/namespaces read', read('a/sys/internal/ui/namespaces'), 'b/"', ENGINES),
  ];
}

/** @returns {import('./index.mjs').Probe[]} */
export function systemProbes({ home, target, login }) {
  const enroll = update('est/est/simpleenroll');
  return [
    ...policyProbes(target),
    ...overviewProbes(target),
    revokeBatchProbe(target),
    {
      route: 'sys/namespaces scan',
      applies: home === '',
      mayFail: true,
      ...byOwnRule(scan('sys/namespaces/'), list('a/sys/namespaces/')),
      reaches: returns(ENGINES),
    },
    ...['sys/rotate/batch-token-key/retire', 'sys/rotate/derivation-key'].map((path) => ({
      route: `${path} update`,
      applies: home === '',
      mayFail: true,
      // A rotation would end the callers' sessions. This option is rejected once the request is authorized.
      request: path.endsWith('retire') ? update(path) : update(path, { dry_run: true }),
      ordinary: [update('sys/leases/revoke-prefix/auth/')],
      ...runsHandler,
    })),
    {
      route: 'pki/scep update',
      variant: 'named as a public operation',
      applies: home === '' && login !== 'session',
      request: update('est/scep?operation=GetCACaps'),
      ordinary: [update('est/scep')],
      allowed: ({ caller }) => permits(caller, update('est/scep')),
      mayFail: true,
      ...runsHandler,
    },
    {
      route: '/.well-known/:path+ any',
      applies: home === '' && login !== 'session',
      request: update('/.well-known/est/simpleenroll'),
      ordinary: [enroll],
      allowed: ({ caller }) => permits(caller, enroll),
      mayFail: true,
      ...runsHandler,
    },
  ];
}
