/** What operators and their monitoring do. */
import assert from 'node:assert/strict';
import { createMany, inTurn, range } from '../data.mjs';
import { NOT_IN_VAULT, mountAuthority, smallSecret } from './fixtures.mjs';

/** The exit code of `operator check` when a check fails, as the one for root tokens does here. */
const CHECK_FAILED = 2;

async function operatorCheck(server) {
  try {
    return JSON.parse(await server.command(['operator', 'check', '-format=json']));
  } catch (error) {
    if (error.code !== CHECK_FAILED) throw error;
    return JSON.parse(error.stdout);
  }
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'mount-enable-disable',
    clients: 1,
    prepare: async (server, data) => async (count) => {
      const mount = `passing-${count}`;
      await server.mount(mount, 'kv');
      await server.write(`${mount}/secret`, { password: data.word(count) });
      await server.json('DELETE', `sys/mounts/${mount}`);
      await assert.rejects(server.read(`${mount}/secret`), { status: 404 });
    },
  },
  {
    name: 'namespace-create',
    clients: 1,
    hasOwnServer: true,
    cofferOnly: NOT_IN_VAULT,
    prepare: async (server) => async (count) =>
      assert.equal((await server.write(`sys/namespaces/tenant-${count}`)).path, `tenant-${count}/`),
  },
  {
    name: 'metrics-scrape',
    clients: 1,
    prepare: async (server) => async () =>
      assert.ok((await server.bytes('GET', 'sys/metrics?format=prometheus')).includes('core_unsealed')),
  },
  {
    name: 'operator-check-1000-mounts',
    runs: 3,
    hasOwnServer: true,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server, data) {
      await createMany(data.size(1000), (index) => {
        const type = inTurn(['pki', 'transit', 'kv', 'kv', 'kv-v2'], index);
        return type === 'pki' ? mountAuthority(server, `m${index}`) : server.mount(`m${index}`, type);
      });
      return async () => {
        const { checks } = await operatorCheck(server);
        assert.equal(checks.find(({ code }) => code === 'root-tokens').result, 'failed');
      };
    },
  },
  {
    name: 'temporary-access',
    clients: 1,
    hasOwnServer: true,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server) {
      await server.once(smallSecret);
      await server.enableAuth('userpass');
      await server.command(['project', 'create', '-mount=kv', '-on-call=prod=1h', 'shop']);
      const tokens = {};
      for (const role of ['on-call', 'approver']) {
        await server.write(`auth/userpass/users/${role}`, { password: 'example' });
        await server.command(['project', 'add', `-role=${role}`, 'shop', `userpass/${role}`]);
        tokens[role] = (await server.login(`userpass/login/${role}`, { password: 'example' })).client_token;
      }
      const requester = { token: tokens['on-call'], headers: { 'X-Coffer-Reason': 'INC-42' } };
      return async () => {
        const held = await server.json('POST', 'auth/token/create/project.shop.prod.on-call', {}, requester);
        const { accessor, token } = held.wrap_info;
        await server.write('sys/control-group/authorize', { accessor }, { token: tokens.approver });
        const { auth } = await server.json('POST', 'sys/wrapping/unwrap', {}, { token });
        assert.ok(auth.policies.includes('project.shop.reader.prod'));
        await server.write('auth/token/revoke-self', {}, { token: auth.client_token });
      };
    },
  },
  {
    name: 'project-list-20',
    runs: 3,
    cofferOnly: NOT_IN_VAULT,
    async prepare(server, data) {
      await server.once(smallSecret);
      const names = range(data.size(20)).map((index) => `p${data.word(index)}`);
      for (const name of names) await server.command(['project', 'create', '-mount=kv', name]);
      return async () => {
        const listed = await server.command(['project', 'list']);
        assert.ok(names.every((name) => listed.includes(name)));
      };
    },
  },
];
