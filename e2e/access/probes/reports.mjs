/** Reports from the audit log, and the response to an incident. */
import { list, read, update } from '../client.mjs';
import { permits } from '../model/decide.mjs';
import { EXCEPTIONS } from '../model/exceptions.mjs';
import { MARKERS, SECRET } from '../site.mjs';
import { regardlessOf, returns, runsHandler } from './observe.mjs';

function responseProbe(target) {
  const [request, revocation] = ['sys/incidents/respond', 'auth/token/revoke-accessor'].map((path) =>
    update(target + path, { accessor: 'ACCESSOR' }),
  );
  return {
    route: 'sys/incidents/respond update',
    request,
    ordinary: [revocation],
    async reaches({ root, client }) {
      const { accessor } = (await root.write(`${target}auth/token/create`, { policies: ['default'] })).auth;
      await client.send({ ...request, data: { accessor } });
      const { status } = await root.send(update('auth/token/lookup-accessor', { accessor }));
      if (status === 200) await root.must({ ...revocation, data: { accessor } });
      return status !== 200;
    },
  };
}

function removalProbe(target) {
  const request = update(`${target}sys/access/remove`, { name: 'entity/leaver', dry_run: false });
  const entity = `${target}identity/entity/name/leaver`;
  return {
    route: 'sys/access/remove update',
    request,
    ordinary: [update(`${target}auth/token/revoke-accessor`, { accessor: 'ACCESSOR' })],
    async reaches({ root, client }) {
      await root.write(`${target}auth/token/roles/leaver`, { allowed_entity_aliases: 'leaver' });
      const { auth } = await root.write(`${target}auth/token/create/leaver`, {
        entity_alias: 'leaver',
        policies: ['default'],
      });
      await root.write(`${target}identity/entity/id/${auth.entity_id}`, { name: 'leaver' });
      await client.send(request);
      const { status } = await root.send(update('auth/token/lookup-accessor', { accessor: auth.accessor }));
      await root.write('auth/token/revoke-accessor', { accessor: auth.accessor });
      await root.must({ ...read(entity), operation: 'delete' });
      return status !== 200;
    },
  };
}

function usageProbes(target) {
  const report = (name, data) => update(`${target}sys/internal/audit/${name}`, data);
  const search = report('search');
  const policy = read(`${target}sys/policies/acl/marked/one`);
  const secret = read(`${target}kv-v1/${SECRET}`);
  const unread = report('unread-secrets', { path: 'kv-v1/archive/' });
  const views = [list(`${target}kv-v1/archive/`), read(`${target}kv-v1/archive/unread`)];
  const afterRead = (marker) => async (scenario, request) => {
    await scenario.site.managers[target].must(secret);
    return returns(marker)(scenario, request);
  };
  return [
    { route: 'search', ...regardlessOf(secret, EXCEPTIONS.administration, search), reaches: afterRead(MARKERS.name) },
    {
      route: 'secret-readers',
      request: report('secret-readers', { path: `kv-v1/${SECRET}` }),
      ordinary: [search],
      reaches: (scenario, request) => afterRead(scenario.site.managers[target].entity)(scenario, request),
    },
    {
      route: 'unread-secrets',
      request: unread,
      ordinary: [search, ...views],
      allowed: ({ caller }) => permits(caller, unread, search) && views.some((view) => permits(caller, view)),
      reaches: returns('archive/unread'),
    },
    { route: 'unused-roles', request: report('unused-roles'), ordinary: [search], ...runsHandler },
    {
      route: 'policy-usage/:name+',
      request: report('policy-usage/marked/one'),
      ordinary: [search, policy],
      reaches: returns(MARKERS.policy),
    },
    {
      route: 'policy-replay/:name+',
      request: report('policy-replay/marked/one', { policy: '' }),
      ordinary: [search, policy],
      ...runsHandler,
    },
  ].map((probe) => ({
    ...probe,
    route: `sys/internal/audit/${probe.route} update`,
  }));
}

/** @returns {import('./index.mjs').Probe[]} */
export const reportProbes = ({ target, isAudited }) =>
  [...usageProbes(target), responseProbe(target), removalProbe(target)].map((probe) => ({
    ...probe,
    applies: isAudited,
    mayFail: true,
  }));
