import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { ManualClock, until } from '@coffer/testing';
import { jest } from '@jest/globals';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const [store, clock] = [new InmemBackend(), new ManualClock()];
const { node, handle, rootToken, close } = await wholeNode(store, 1 << 20, clock);
afterAll(close);

async function send(path: string, data: Data = {}, token: unknown = rootToken, operation: Operation = 'update') {
  const { body = '{}' } = await handle(await node.namespaces.resolve('', path), String(token), operation, data);
  return JSON.parse(String(body)) as Record<'data' | 'auth' | 'wrap_info', Data>;
}

const stored = async (part: string): Promise<number> =>
  (await store.keys({ from: '', to: '~', limit: 10_000 })).filter((key) => key.includes(part)).length;

const settled = (part: string, count: number): Promise<unknown> =>
  until(async () => {
    await clock.advance(100);
    return (await stored(part)) === count;
  });

async function requesterIn(namespace: string, name: string) {
  const policy = `path "sys/tools/random" {
    capabilities = ["update"]
    control_group = { ttl = "5m", factor "f" { identity { group_names = ["leads"] } } }
  }`;
  await send(`sys/namespaces/${namespace}`);
  await send(`${namespace}/sys/policies/acl/held`, { policy });
  await send(`${namespace}/auth/token/roles/user`, { allowed_entity_aliases: '*' });
  const { auth } = await send(`${namespace}/auth/token/create/user`, { entity_alias: name, policies: ['held'] });
  return {
    hold: async () => (await send(`${namespace}/sys/tools/random`, {}, auth.client_token)).wrap_info.accessor,
    status: async (accessor: unknown) =>
      (await send(`${namespace}/sys/control-group/review`, { accessor }, auth.client_token)).data.status,
  };
}

it('keeps 100 outcomes for each requester, until 7 days pass or the namespace is deleted', async () => {
  const [ann, bob, cleo] = [
    await requesterIn('a', 'ann'),
    await requesterIn('a', 'bob'),
    await requesterIn('b', 'cleo'),
  ];
  const expired = await ann.hold();
  await cleo.hold();
  await clock.leap(301_000);
  await settled('control-group/requester/', 2);
  let accessor;
  for (let count = 0; count < 102; count++) {
    accessor = await bob.hold();
    await send('a/auth/token/revoke-accessor', { accessor });
  }
  expect([await ann.status(expired), await bob.status(accessor)]).toEqual(['expired', 'revoked']);
  expect(await stored('control-group/')).toBe(3 * 102);

  await cleo.hold();
  await send('sys/namespaces/b', {}, rootToken, 'delete');
  await settled('control-group/requester/', 101);
  await clock.leap(7 * 24 * 3_600_000);
  await settled('control-group/', 0);
});

it('lists requests without visiting each namespace again', async () => {
  const list = async () => (await send('sys/control-group/reviews/', {}, rootToken, 'list')).data.keys as unknown[];
  const first = await (await requesterIn('c', 'dan')).hold();
  expect(await list()).toEqual([first]);
  const second = await (await requesterIn('d', 'eve')).hold();
  await send('c/auth/token/revoke-accessor', { accessor: first });
  const scans = jest.spyOn(store, 'keys');
  expect(await list()).toEqual([second]);
  expect(scans.mock.calls.filter(([{ from }]) => from.includes('wrapping/response/'))).toEqual([]);
});
