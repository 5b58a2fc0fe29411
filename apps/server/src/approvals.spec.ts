import { ask, close, made } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

const rulesFor = (path: string): string => `
  path "${path}" {
    capabilities = ["create", "read", "update"]
    control_group = { factor "managers" { identity { group_names = ["managers"] } } }
  }
  path "auth/token/create/*" { capabilities = ["update"] }
  path "sys/control-group/*" { capabilities = ["update"] }`;

async function user(namespace: string, name: string): Promise<Data> {
  await made(namespace, `auth/userpass/users/${name}`, { password: 'p', token_policies: 'held' });
  return made(namespace, `auth/userpass/login/${name}`, { password: 'p' });
}

async function held(token: unknown): Promise<Data> {
  const { text } = await ask('blue', String(token), 'update', 'kv/a', { a: 1 });
  return (JSON.parse(text) as { readonly wrap_info: Data }).wrap_info;
}
const approve = (namespace: string, { client_token: token }: Data, { accessor }: Data) =>
  ask(namespace, String(token), 'update', 'sys/control-group/authorize', { accessor });

describe('a manager approves no request of their own', () => {
  let ann: Data;
  let bob: Data;
  beforeAll(async () => {
    await made('blue', 'sys/policies/acl/held', { policy: rulesFor('kv/*') });
    [ann, bob] = [await user('blue', 'ann'), await user('blue', 'bob')];
    await made('blue', 'identity/group', { name: 'managers', member_entity_ids: [ann.entity_id, bob.entity_id] });
    await made('blue', 'auth/token/roles/others', { allowed_entity_aliases: ['*'], allowed_policies: ['held'] });
  });
  const tokenOf = async (role: string, data: Data): Promise<string> => {
    const answer = await ask('blue', String(ann.client_token), 'update', `auth/token/create/${role}`, data);
    return String(answer.body.auth?.client_token);
  };

  it('by a token without an entity', async () => {
    await made('blue', 'auth/token/roles/orphans', { orphan: true, allowed_policies: ['held'] });
    const answer = await ask('blue', await tokenOf('orphans', { policies: ['held'] }), 'update', 'kv/a', { a: 1 });
    expect([answer.status, answer.text]).toEqual([400, expect.stringContaining('requires a token with an entity')]);
  });

  it('by a token that they made for another entity, or a child of it', async () => {
    const other = await tokenOf('others', { policies: ['held'], entity_alias: 'carl' });
    const child = await ask('blue', other, 'update', 'auth/token/create/others', { policies: ['held'] });
    for (const token of [other, String(child.body.auth?.client_token)]) {
      const info = await held(token);
      expect((await approve('blue', ann, info)).body.data).toEqual({ approved: false });
      expect((await approve('blue', bob, info)).body.data).toEqual({ approved: true });
    }
  });

  it('as somebody else, for whom they made a token', async () => {
    const asDora = { client_token: await tokenOf('others', { policies: ['held'], entity_alias: 'dora' }) };
    const refused = await approve('blue', asDora, await held(ann.client_token));
    expect([refused.status, refused.text]).toEqual([403, expect.stringContaining('on behalf of another entity')]);
  });
});

describe('a policy of the root that asks for approval within a namespace', () => {
  it('means groups of the root, whose members approve from there', async () => {
    await made('', 'sys/policies/acl/held', { policy: rulesFor('blue/kv/*') });
    await made('', 'sys/auth/userpass', { type: 'userpass' });
    const [eve, fred] = [await user('', 'eve'), await user('', 'fred')];
    const bob = await user('blue', 'bob');
    await made('', 'identity/group', { name: 'managers', member_entity_ids: [fred.entity_id] });
    await made('blue', 'identity/group', { name: 'managers', member_entity_ids: [bob.entity_id] });
    const info = await held(eve.client_token);
    expect((await approve('blue', bob, info)).body.data).toEqual({ approved: false });
    expect((await approve('', fred, info)).body.data).toEqual({ approved: true });
    expect((await ask('', String(info.token), 'update', 'sys/wrapping/unwrap')).status).toBe(204);
    expect(await made('blue', 'kv/a', {}, 'read')).toEqual({ a: 1 });
  });
});

describe('approvals are checked again at unwrapping', () => {
  const ASK = `
    path "kv/*" {
      capabilities = ["create", "update"]
      control_group = { factor "f" { identity { group_names = ["signers"], approvals = APPROVALS } } }
    }
    path "auth/token/create/*" { capabilities = ["update"] }`;
  const SIGN = 'path "sys/control-group/*" { capabilities = ["update"] }';
  let serial = 0;

  /** A namespace of its own, in which `kv/a` needs so many approvals of the group `signers`. */
  async function team(approvals = 1) {
    const namespace = `team-${String(serial++)}`;
    await made('', `sys/namespaces/${namespace}`);
    const admin = (path: string, data?: Data, operation?: 'read' | 'delete') => made(namespace, path, data, operation);
    await admin('sys/mounts/kv', { type: 'kv' });
    await admin('sys/policies/acl/ask', { policy: ASK.replace('APPROVALS', String(approvals)) });
    await admin('sys/policies/acl/sign', { policy: SIGN });
    const login = (name: string) => admin(`auth/${name}/login/${name}`, { password: 'p' });
    const people: Data[] = [];
    for (const name of ['ann', 'bob', 'cleo']) {
      await admin(`sys/auth/${name}`, { type: 'userpass' });
      await admin(`auth/${name}/users/${name}`, { password: 'p', token_policies: 'ask,sign' });
      people.push(await login(name));
    }
    const [ann = {}, bob = {}, cleo = {}] = people;
    const signers = (...members: Data[]) =>
      admin('identity/group/name/signers', { member_entity_ids: members.map(({ entity_id: id }) => id) });
    await signers(...people);
    await admin('auth/token/roles/jobs', { orphan: true, allowed_entity_aliases: '*', allowed_policies: 'ask,sign' });
    const send = ({ client_token: token }: Data, path: string, data: Data) =>
      ask(namespace, String(token), 'update', path, data);
    return {
      ann,
      bob,
      cleo,
      admin,
      login,
      signers,
      send,
      byRole: async (maker: Data, data: Data = {}) =>
        (await send(maker, 'auth/token/create/jobs', data)).body.auth ?? {},
      request: async (who: Data) =>
        (JSON.parse((await send(who, 'kv/a', { a: 1 })).text) as { wrap_info: Data }).wrap_info,
      sign: async (who: Data, info: Data) => (await approve(namespace, who, info)).body.data?.approved,
      unwrap: async ({ token }: Data) => (await ask(namespace, String(token), 'update', 'sys/wrapping/unwrap')).status,
      merge: (from: Data, to: Data) =>
        admin('identity/entity/merge', { from_entity_ids: [from.entity_id], to_entity_id: to.entity_id }),
    };
  }
  type Team = Awaited<ReturnType<typeof team>>;

  it('follows the requester through an orphan without an entity', async () => {
    const { ann, bob, byRole, request, sign, unwrap } = await team();
    const info = await request(await byRole(await byRole(ann), { entity_alias: 'job' }));
    expect([await sign(ann, info), await unwrap(info)]).toEqual([false, 400]);
    expect([await sign(bob, info), await unwrap(info)]).toEqual([true, 204]);
  });

  it('counts no entity through which the token of the request came', async () => {
    const { ann, bob, admin, byRole, request, sign } = await team();
    const { accessor } = await admin('sys/auth/token', {}, 'read');
    await admin('identity/entity-alias', { name: 'bob', canonical_id: bob.entity_id, mount_accessor: accessor });
    const info = await request(await byRole(await byRole(ann, { entity_alias: 'bob' }), { entity_alias: 'job' }));
    expect([await sign(ann, info), await sign(bob, info)]).toEqual([false, false]);
  });

  it.each(['service', 'batch'])('takes no approval from a %s token that was created for the approver', async (type) => {
    const { ann, bob, admin, byRole, request, send } = await team();
    const { accessor } = await admin('sys/auth/token', {}, 'read');
    await admin('identity/entity-alias', { name: 'bob', canonical_id: bob.entity_id, mount_accessor: accessor });
    const asBob = await byRole(await byRole(ann), { entity_alias: 'bob', type });
    const { status } = await send(asBob, 'sys/control-group/authorize', { accessor: (await request(ann)).accessor });
    expect(status).toBe(403);
  });

  it('follows the requester through a merge', async () => {
    const { ann, bob, merge, request, sign, unwrap } = await team();
    const info = await request(ann);
    await merge(ann, bob);
    expect([await sign(ann, info), await sign(bob, info), await unwrap(info)]).toEqual([false, false, 400]);
  });

  it('follows the requester through an alias that is moved', async () => {
    const { ann, bob, admin, login, request, sign } = await team();
    const info = await request(ann);
    const { aliases } = await admin(`identity/entity/id/${String(ann.entity_id)}`, {}, 'read');
    await admin(`identity/entity-alias/id/${String((aliases as Data[])[0]?.id)}`, { canonical_id: bob.entity_id });
    expect(await sign(await login('ann'), info)).toBe(false);
  });

  it('counts two approvers once after they are merged', async () => {
    const { ann, bob, cleo, merge, request, sign, unwrap } = await team(2);
    const info = await request(ann);
    expect([await sign(bob, info), await sign(cleo, info)]).toEqual([false, true]);
    await merge(bob, cleo);
    expect(await unwrap(info)).toBe(400);
  });

  const entityOf = ({ entity_id: id }: Data): string => `identity/entity/id/${String(id)}`;
  it.each<[string, (all: Team) => Promise<unknown>]>([
    ['leaves the group', ({ signers, cleo }) => signers(cleo)],
    ['is disabled', ({ admin, bob }) => admin(entityOf(bob), { disabled: true })],
    ['is deleted', ({ admin, bob }) => admin(entityOf(bob), {}, 'delete')],
    ['is merged with the requester', ({ merge, ann, bob }) => merge(bob, ann)],
    [
      'loses the right to approve',
      async ({ admin, bob }) => {
        await admin('sys/policies/acl/no', { policy: SIGN.replace('update', 'deny') });
        await admin(entityOf(bob), { policies: 'no' });
      },
    ],
  ])('drops the approval of someone who %s, and keeps the request', async (_, change) => {
    const all = await team();
    const info = await all.request(all.ann);
    expect(await all.sign(all.bob, info)).toBe(true);
    await change(all);
    const { body } = await all.send(all.cleo, 'sys/control-group/request', { accessor: info.accessor });
    expect([body.data?.approved, body.data?.authorizations, await all.unwrap(info)]).toEqual([false, [], 400]);
    expect([await all.sign(all.cleo, info), await all.unwrap(info)]).toEqual([true, 204]);
  });

  it('keeps the approval of someone who logs out', async () => {
    const { ann, bob, request, send, sign, unwrap } = await team();
    const info = await request(ann);
    await sign(bob, info);
    await send(bob, 'auth/token/revoke-self', {});
    expect(await unwrap(info)).toBe(204);
  });

  it('keeps a request whose token is tried at cubbyhole/response', async () => {
    const { ann, bob, request, sign, unwrap } = await team();
    const info = await request(ann);
    await sign(bob, info);
    const { status } = await ask(`team-${String(serial - 1)}`, String(info.token), 'read', 'cubbyhole/response');
    expect([status, await unwrap(info)]).toEqual([400, 204]);
  });
});
