import { until } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';

const POLICY = 'path "*" { capabilities = ["read", "update", "sudo"] }';
const REVOKE = 'team/auth/token/revoke-batch';
const RESPOND = 'team/sys/incidents/respond';

let server: TestServer;
let people = 0;

async function person(type = 'service') {
  const body = { policies: ['all'], entity_alias: `p${String(people++)}`, type };
  const { client_token: token, entity_id: id } = (await server.write('team/auth/token/create/person', body)).auth;
  // Two aliases of one mount would conflict in a merge.
  const { aliases } = (await server.must({ path: `team/identity/entity/id/${id}` })).data;
  for (const alias of aliases as unknown as { id: string }[])
    await server.must({ method: 'DELETE', path: `team/identity/entity-alias/id/${alias.id}` });
  return { token, id };
}
type Person = Awaited<ReturnType<typeof person>>;

const merge = (from: Person, to: Person) =>
  server.write('team/identity/entity/merge', { from_entity_ids: from.id, to_entity_id: to.id });
const read = async ({ token }: Person, name = 'a') => (await server.call({ path: `team/kv/${name}`, token })).status;

async function chain(type?: string) {
  const [first, second, survivor] = [await person(type), await person(type), await person(type)];
  await merge(first, second);
  await merge(second, survivor);
  return { first, second, survivor };
}

/** @returns whether the new lease still exists */
async function leaseOf({ token }: Person): Promise<() => Promise<boolean>> {
  const issued = await server.write('team/ssh/creds/app', { ip: '127.0.0.1' }, token);
  const body = { lease_id: (issued as { lease_id?: string }).lease_id };
  return async () => (await server.call({ method: 'POST', path: 'sys/leases/lookup', body })).status === 200;
}

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/namespaces/team');
  for (const type of ['kv', 'ssh']) await server.write(`team/sys/mounts/${type}`, { type });
  for (const name of ['a', 'counted', 'limited']) await server.write(`team/kv/${name}`, { key: 'value' });
  await server.write('team/ssh/roles/app', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
  await server.write('team/sys/policies/acl/all', { policy: POLICY });
  await server.write('team/auth/token/roles/person', { allowed_entity_aliases: '*', orphan: true });
});
afterAll(() => server.stop());

describe.each(['first', 'survivor'] as const)('given the ID of the %s of a chain of merges', (named) => {
  it('revoke-batch revokes the tokens and leases of all, and a later merge revives none', async () => {
    const [all, other] = [await chain('batch'), await person('batch')];
    const hasLease = await leaseOf(all.second);
    expect(await hasLease()).toBe(true);
    expect(await server.write(REVOKE, { entity_id: all[named].id })).toEqual({});
    await merge(all.survivor, other);
    expect(await Promise.all([...Object.values(all), other].map((one) => read(one)))).toEqual([403, 403, 403, 200]);
    await until(async () => !(await hasLease()));
  });

  it('an incident response covers all', async () => {
    const all = await chain();
    const [body, path] = [{ entity_id: all[named].id }, `identity/entity/id/${all.survivor.id}`];
    const own = await server.call({ method: 'POST', path: RESPOND, body, token: all.second.token });
    expect(own.text).toContain('your own token');
    expect(await read(all.second)).toBe(200);
    const { data } = await server.write(RESPOND, body);
    expect(data).toMatchObject({ complete: true, contained: false, secrets: [{ path: 'kv/a' }] });
    expect(data.still_exposed).toContainEqual(expect.objectContaining({ type: 'entity', path }));
    expect(await Promise.all(Object.values(all).map((one) => read(one)))).toEqual([403, 403, 403]);
  });

  it.each(['batch', 'service'])('leases of %s tokens are revoked when the survivor is deleted', async (type) => {
    const all = await chain(type);
    const hasLease = await leaseOf(all[named]);
    expect(await hasLease()).toBe(true);
    await server.must({ method: 'DELETE', path: `team/identity/entity/id/${all.survivor.id}` });
    expect(await read(all.second)).toBe(403);
    await until(async () => !(await hasLease()));
  });

  it('an audit search finds the requests of all, as they were logged', async () => {
    const all = await chain();
    for (const one of [all.first, await person(), all.survivor]) await read(one);
    const { data } = await server.write('sys/internal/audit/search', { entity_id: all[named].id });
    expect(data.entries).toMatchObject(
      [all.survivor, all.first].map(({ id }) => ({ entry: { auth: { entity_id: id } } })),
    );
  });
});

it('a report is incomplete if an absorbed entity is older than the period', async () => {
  const older = await person('batch');
  const start = new Date(Date.now() + 1);
  await until(() => Date.now() > start.getTime());
  const survivor = await person();
  const report = () => server.write('sys/incidents/report', { entity_id: survivor.id, start_time: start });
  expect((await report()).data.complete).toBe(true);
  await merge(older, survivor);
  expect((await report()).data.complete).toBe(false);
});

it('merged entities are one reader and one client', async () => {
  const { first, survivor } = await chain();
  for (const one of [first, survivor]) await read(one, 'counted');
  const { data } = await server.write('team/sys/internal/audit/secret-readers', { path: 'kv/counted' });
  expect(data.readers).toMatchObject([{ entity_id: survivor.id, reads: 2 }]);
  const period = `start_time=${new Date(Date.now() - 60_000).toISOString()}&end_time=${new Date().toISOString()}`;
  const { text } = await server.call({ path: `sys/internal/counters/activity/export?${period}` });
  expect([text.includes(survivor.id), text.includes(first.id)]).toEqual([true, false]);
});

it('merged entities share a rate limit', async () => {
  const { first, survivor } = await chain();
  const quota = { path: 'team/kv/limited', rate: 1, interval: '1h', group_by: 'entity_then_ip' };
  await server.write('sys/quotas/rate-limit/one', quota);
  expect([await read(first, 'limited'), await read(survivor, 'limited')]).toEqual([200, 429]);
});
