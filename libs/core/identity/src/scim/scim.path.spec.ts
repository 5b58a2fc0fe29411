import { ROOT_NAMESPACE } from '@coffer/sdk';
import { putEntity } from '../entities.ts';
import { world as identityWorld } from '../identity-world.fixture.ts';
import { USER } from './attributes.ts';
import { patchedGroup } from './groups.ts';
import { withRoom } from './search.ts';
import { patchedUser } from './users.ts';

const METADATA = 'urn:ietf:params:scim:schemas:extension:vault:2.0:Metadata';

interface Answer {
  readonly status: number;
  readonly body: {
    readonly id?: string;
    readonly scimType?: string;
    readonly detail?: string;
    readonly totalResults?: number;
    readonly Resources?: readonly { readonly id: string; readonly userName?: string }[];
    readonly [name: string]: unknown;
  };
}

/** Identity with two directories; `scim` asks as the first one. */
async function world(settings: Readonly<Record<string, unknown>> = {}) {
  const all = identityWorld();
  const principal = await all.make('entity', { name: 'okta' });
  const stranger = await all.make('entity', { name: 'stranger' });
  const other = await all.make('entity', { name: 'entra' });
  await all.ask('update', 'scim/client/okta', { access_grant_principal: principal, ...settings });
  await all.ask('update', 'scim/client/entra', { access_grant_principal: other });
  const as =
    (entityId: string) =>
    async (operation: Parameters<typeof all.ask>[0], path: string, data: object = {}): Promise<Answer> => {
      const asked = all.ask(
        operation,
        `scim/v2/${path}`,
        { ...data },
        {
          caller: { entityId } as never,
          nowMs: all.clock.nowMs(),
        },
      );
      const raw = await asked.then(
        (answer) => answer?.raw,
        (error: { readonly raw?: { readonly status: number; readonly body: unknown } }) => {
          if (!error.raw) throw error;
          return error.raw;
        },
      );
      const text = String(raw?.body);
      return { status: raw?.status ?? 0, body: (text === '' ? {} : JSON.parse(text)) as Answer['body'] };
    };
  const scim = as(principal);
  const user = async (userName: string, more: object = {}): Promise<string> =>
    (await scim('update', 'Users', { userName, ...more })).body.id ?? '';
  return { ...all, scim, as, stranger, other, user };
}

describe('users of a directory', () => {
  it('are entities that it makes, finds, changes and removes', async () => {
    const { scim, ask, keys, service } = await world();
    const made = await scim('update', 'Users', {
      userName: 'Ann@example.com',
      externalId: '00u1',
      [METADATA]: { items: [{ key: 'team', value: 'blue' }] },
    });
    expect(made).toMatchObject({ status: 201, body: { userName: 'Ann@example.com', active: true, groups: [] } });
    const id = made.body.id ?? '';
    expect((await ask('read', `entity/id/${id}`))?.data).toMatchObject({
      name: 'Ann@example.com',
      metadata: { team: 'blue' },
      external_id: '00u1',
    });
    expect((await scim('read', 'Users', { filter: 'userName eq "ann@EXAMPLE.com"' })).body.totalResults).toBe(1);
    expect((await scim('read', 'Users', { filter: 'externalId eq "00u1"' })).body.totalResults).toBe(1);
    expect((await scim('read', 'Users', { filter: 'externalId eq "00U1"' })).body.totalResults).toBe(0);

    const odd = { Operations: [{ op: 'replace', path: 'active', value: { toString: 1 } }] };
    expect((await scim('patch', `Users/${id}`, odd)).status).toBe(400);
    // Entra's way to say it.
    const off = await scim('patch', `Users/${id}`, {
      Operations: [{ op: 'Replace', path: 'active', value: 'False' }],
    });
    expect(off).toMatchObject({ status: 200, body: { active: false } });
    expect(await service.isBarred(id)).toBe(true);
    const renamed = await scim('update', `Users/${id}`, { userName: 'ann', externalId: '00u2' });
    expect(renamed.body).toMatchObject({ userName: 'ann', active: false, [METADATA]: { items: [{ key: 'team' }] } });
    expect((await scim('read', 'Users', { filter: 'externalId eq "00u1"' })).body.totalResults).toBe(0);

    expect((await scim('delete', `Users/${id}`)).status).toBe(204);
    expect((await scim('read', `Users/${id}`)).status).toBe(404);
    expect(keys('scim/user')).toEqual([]);
  });

  it('come in pages', async () => {
    const { scim, user } = await world();
    for (const name of ['a', 'b', 'c']) await user(name);
    const { body } = await scim('read', 'Users', { startIndex: 2, count: 1 });
    expect(body).toMatchObject({ totalResults: 3, startIndex: 2, itemsPerPage: 1 });
    expect((await scim('read', 'Users', { count: 0 })).body).toMatchObject({ totalResults: 3, Resources: [] });
    expect((await scim('read', 'Users', { filter: 'active eq false' })).body.totalResults).toBe(0);
  });

  it('are found by their last change', async () => {
    const { scim, user, clock } = await world();
    await user('old');
    await clock.advance(60_000);
    const since = new Date(clock.nowMs()).toISOString();
    await user('new');
    const { body } = await scim('read', 'Users', { filter: `meta.lastModified ge "${since}"` });
    expect(body.Resources?.map(({ userName }) => userName)).toEqual(['new']);
  });

  it('log in by the alias that they get', async () => {
    const { scim, user, logIn, claim } = await world({ alias_mount_accessor: 'userpass_1' });
    const id = await user('Ann');
    expect(await logIn('ann')).toBe(id);
    await scim('patch', `Users/${id}`, { Operations: [{ op: 'replace', value: { userName: 'bea' } }] });
    expect(await logIn('bea')).toBe(id);
    // A new entity for the former name would escape the user's MFA enforcements and a later deactivation.
    expect(await claim('ann')).toEqual({ id, disabled: true });
    const next = await user('ann');
    expect(await logIn('ann')).toBe(next);
  });

  it('are deactivated also after an operator gave their alias to another entity', async () => {
    const { scim, user, ask, service, stranger } = await world({ alias_mount_accessor: 'userpass_1' });
    const id = await user('bob');
    const [alias] = (await ask('read', `entity/id/${id}`))?.data?.aliases as { id: string }[];
    await ask('update', `entity-alias/id/${alias?.id ?? ''}`, { canonical_id: stranger });
    const Operations = [{ op: 'replace', path: 'active', value: false }];
    expect((await scim('patch', `Users/${id}`, { Operations })).status).toBe(200);
    expect(await service.isBarred(id)).toBe(true);
  });

  describe('whose alias an operator changed', () => {
    async function changed(change: 'renamed' | 'deleted') {
      const all = await world({ alias_mount_accessor: 'userpass_1' });
      const id = await all.user('al');
      const [alias] = (await all.ask('read', `entity/id/${id}`))?.data?.aliases as { id: string }[];
      await all.ask(change === 'renamed' ? 'update' : 'delete', `entity-alias/id/${alias?.id ?? ''}`, { name: 'al2' });
      const patch = (value: object) => all.scim('patch', `Users/${id}`, { Operations: [{ op: 'replace', value }] });
      return { ...all, id, patch };
    }

    it.each([
      ['renamed', { active: false }],
      ['deleted', { active: false, userName: 'gone-al' }],
    ] as const)('cannot log in by their name after it was %s and %j', async (change, value) => {
      const { id, patch, claim } = await changed(change);
      await patch(value);
      expect(await claim('al')).toEqual({ id, disabled: true });
    });

    it('keep that alias when something else changes', async () => {
      const { id, patch, claim } = await changed('renamed');
      await patch({ externalId: 'e' });
      expect(await claim('al2')).toEqual({ id, disabled: false });
    });

    it('are deactivated by a name in another case', async () => {
      const { patch, logIn } = await changed('renamed');
      await logIn('al');
      expect((await patch({ active: false, userName: 'AL' })).status).toBe(200);
    });
  });

  it('cannot log in after their deletion, until the name is provisioned again or gets an alias', async () => {
    const { scim, user, claim, tell } = await world({ alias_mount_accessor: 'userpass_1' });
    const id = await user('c');
    await scim('update', `Users/${id}`, { userName: 'c2' });
    await scim('delete', `Users/${id}`);
    for (const name of ['c', 'c2']) expect(await claim(name)).toEqual({ id, disabled: true });
    const next = await user('c');
    expect(await claim('c')).toEqual({ id: next, disabled: false });
    await tell('update', 'entity-alias', { name: 'c2', mount_accessor: 'userpass_1' });
    expect(await claim('c2')).toMatchObject({ disabled: false });
  });

  it('log in with any spelling of their address, and with none of a former one', async () => {
    const { scim, user, claim } = await world({ alias_mount_accessor: 'jwt_1' });
    const id = await user('Kim@example.com');
    expect(await claim('kim@EXAMPLE.com', 'jwt_1')).toEqual({ id, disabled: false });
    await scim('update', `Users/${id}`, { userName: 'ray@example.com' });
    expect(await claim('kim@EXAMPLE.com', 'jwt_1')).toEqual({ id, disabled: true });
  });

  it.each(['update', 'delete'] as const)('take the access of a duplicate along on %s', async (operation) => {
    const { scim, user, service, transactor } = await world({ alias_mount_accessor: 'jwt_1' });
    const id = await user('kim@example.com');
    const aliases = [service.newAlias('jwt_1', 'Kim@example.com', {})];
    const duplicate = { ...service.newEntity(ROOT_NAMESPACE), aliases };
    await transactor.run((tx) => putEntity(tx, duplicate));
    await scim(operation, `Users/${id}`, operation === 'update' ? { userName: 'kim@example.com', active: false } : {});
    expect(await service.isBarred(duplicate.id)).toBe(true);
  });

  it.each(['before', 'after'])('stay disabled if it deactivated them %s an operator did', async (when) => {
    const { scim, user, tell, service } = await world();
    const id = await user('ann');
    const patch = (value: object) => scim('patch', `Users/${id}`, { Operations: [{ op: 'replace', value }] });
    if (when === 'before') await patch({ active: false });
    await tell('update', `entity/id/${id}`, { disabled: true });
    if (when === 'after') await patch({ active: false });
    await patch({ externalId: 'a' });
    const enable = () => tell('update', `entity/id/${id}`, { disabled: false });
    expect(await enable()).toEqual([400, expect.stringContaining('First activate the user there')]);
    await patch({ active: true });
    await patch({ externalId: 'b' });
    expect(await service.isBarred(id)).toBe(true);
    await enable();
    expect(await service.isBarred(id)).toBe(false);
  });

  it('stay inactive when the attribute is removed', async () => {
    const { scim, user, service } = await world();
    const id = await user('ann', { active: false });
    await scim('patch', `Users/${id}`, { Operations: [{ op: 'remove', path: 'active' }] });
    expect(await service.isBarred(id)).toBe(true);
  });

  it.each([
    ['update', { userName: 'ann', Active: false }],
    ['update', { userName: 'ann', [`${USER}:active`]: false }],
    ['update', { userName: 'ann', [USER]: { active: false } }],
    ['patch', { Operations: [{ op: 'replace', value: { [USER]: { active: false } } }] }],
    ['patch', { Operations: [{ op: 'replace', path: USER, value: { active: false } }] }],
  ] as const)('are deactivated by %s %j', async (operation, data) => {
    const { scim, user, service } = await world();
    const id = await user('ann');
    expect((await scim(operation, `Users/${id}`, data)).status).toBe(200);
    expect(await service.isBarred(id)).toBe(true);
  });

  it('are not patched by a list of attributes', async () => {
    const { scim, user } = await world();
    const Operations = [{ op: 'replace', value: [{ active: false }] }];
    expect((await scim('patch', `Users/${await user('ann')}`, { Operations })).status).toBe(400);
  });

  it('log in by another auth method when the one of the directory is gone', async () => {
    const { user, tell, service, transactor, clock, logIn, claim, scim, mounts } = await world({
      alias_mount_accessor: 'userpass_1',
    });
    const [ann, bob, eve] = [await user('Ann'), await user('bob'), await user('eve')];
    const change = (accessor: string) => tell('update', 'scim/client/okta', { alias_mount_accessor: accessor });
    expect(await change('ldap_1')).toEqual([400, expect.stringContaining('cannot be changed')]);
    mounts.delete('userpass_1');
    await transactor.run((tx) => service.forgetMount(tx, 'userpass_1', ROOT_NAMESPACE));
    await clock.advance(1000);
    for (const [id, value] of [
      [bob, true],
      [eve, false],
    ] as const)
      await scim('patch', `Users/${id}`, { Operations: [{ op: 'replace', path: 'active', value }] });
    expect(await tell('read', `entity/id/${bob}`)).toMatchObject({ aliases: [] });
    expect(await change('')).toEqual([400, expect.stringContaining('expected the accessor')]);
    expect(await change('ldap_1')).toBeUndefined();
    expect([await logIn('Ann', 'ldap_1'), await logIn('bob', 'ldap_1')]).toEqual([ann, bob]);
    expect(await claim('eve', 'ldap_1')).toEqual({ id: eve, disabled: true });
    // By another method, or with another spelling where that counts, it is somebody else.
    expect(await logIn('Ann', 'jwt_1')).not.toBe(ann);
    expect(await logIn('ANN', 'ldap_1')).not.toBe(ann);
  });

  it.each([
    ['no name', {}, 400, 'invalidValue'],
    ['the name of an entity that was here', { userName: 'STRANGER' }, 409, 'uniqueness'],
    ['the name of another user', { userName: 'there' }, 409, 'uniqueness'],
    ['the external id of another user', { userName: 'x', externalId: 'e' }, 409, 'uniqueness'],
    ['metadata without a key', { userName: 'x', [METADATA]: { items: [{ value: 'v' }] } }, 400, 'invalidValue'],
    ['a name that is too long', { userName: 'x'.repeat(1025) }, 400, 'invalidValue'],
  ])('are refused with %s', async (_, data, status, scimType) => {
    const { scim, user, keys } = await world();
    await user('there', { externalId: 'e' });
    const before = keys();
    expect(await scim('update', 'Users', data)).toMatchObject({ status, body: { scimType, status: String(status) } });
    expect(keys()).toEqual(before);
  });

  it('are told how to take over the login of somebody who was here before', async () => {
    const { scim, logIn } = await world({ alias_mount_accessor: 'userpass_1' });
    await logIn('ann');
    const { status, body } = await scim('update', 'Users', { userName: 'ann' });
    expect([status, body.detail]).toEqual([409, expect.stringContaining('allow_user_adoption')]);
  });

  it('may be people who were here before, if the operator says so', async () => {
    const settings = { alias_mount_accessor: 'userpass_1', allow_user_adoption: true };
    const { scim, user, logIn, ask, stranger } = await world(settings);
    expect(await user('stranger')).toBe(stranger);
    const ann = await logIn('ann');
    await ask('update', `entity/id/${ann}`, { policies: 'kept' });
    expect(await user('ann')).toBe(ann);
    expect((await ask('read', `entity/id/${ann}`))?.data).toMatchObject({ name: 'ann', policies: ['kept'] });
    expect((await scim('update', 'Users', { userName: 'ann' })).status).toBe(409);
  });
});

describe('groups of a directory', () => {
  it('have its users as members, and leave others in', async () => {
    const { scim, user, ask, logIn } = await world({ allow_group_adoption: true });
    const [ann, bea] = [await user('ann'), await user('bea')];
    const cat = await logIn('cat');
    await ask('update', 'group', { name: 'ops', policies: 'deploy', member_entity_ids: [cat] });
    const made = await scim('update', 'Groups', { displayName: 'ops', members: [{ value: ann }] });
    expect(made).toMatchObject({ status: 201, body: { displayName: 'ops', members: [{ value: ann, type: 'User' }] } });
    const id = made.body.id ?? '';
    const members = async () =>
      [...((await ask('read', `group/id/${id}`))?.data?.member_entity_ids as readonly string[])].sort();
    const change = (...Operations: readonly object[]) => scim('patch', `Groups/${id}`, { Operations });
    await change({ op: 'add', path: 'members', value: [{ value: bea }] });
    expect(await members()).toEqual([ann, bea, cat].sort());
    expect((await scim('read', `Users/${bea}`)).body.groups).toMatchObject([{ value: id, display: 'ops' }]);
    await change({ op: 'remove', path: `members[value eq "${ann}"]` });
    expect(await members()).toEqual([bea, cat].sort());
    await change({ op: 'Remove', path: 'members', value: [{ value: bea }] }, { op: 'add', value: { externalId: 'g' } });
    expect(await members()).toEqual([cat]);
    expect((await scim('read', 'Groups', { filter: 'displayName eq "OPS"' })).body.totalResults).toBe(1);
    expect((await ask('read', `group/id/${id}`))?.data).toMatchObject({ policies: ['deploy'], external_id: 'g' });
  });

  it.each([
    ['a member that it did not bring', { members: [{ value: 'STRANGER' }] }],
    ['a member without an id', { members: [{ display: 'ann' }] }],
  ])('are refused with %s', async (_, data) => {
    const { scim, stranger } = await world();
    const sent = JSON.parse(JSON.stringify(data).replace('STRANGER', stranger)) as object;
    const answer = await scim('update', 'Groups', { displayName: 'g', ...sent });
    expect(answer).toMatchObject({ status: 400, body: { scimType: 'invalidValue' } });
    expect((await scim('read', 'Groups')).body.totalResults).toBe(0);
  });
});

describe('a SCIM client', () => {
  it('sees and changes nothing of another one, and nobody else may ask', async () => {
    const { as, other, stranger, user, scim } = await world();
    const id = await user('ann');
    expect((await as(other)('read', 'Users')).body.totalResults).toBe(0);
    expect((await as(other)('read', 'Users', { filter: 'userName eq "ann"' })).body.totalResults).toBe(0);
    for (const operation of ['read', 'update', 'patch', 'delete'] as const)
      expect((await as(other)(operation, `Users/${id}`, { userName: 'x' })).status).toBe(404);
    expect((await as(stranger)('read', 'Users')).status).toBe(403);
    expect((await as('')('read', 'Users')).status).toBe(403);
    expect((await scim('read', `Users/${id}`)).status).toBe(200);
  });

  it('alone changes what it brought; operators give policies, and can bar somebody', async () => {
    const { ask, tell, user, scim, make } = await world();
    const id = await user('ann');
    const group = (await scim('update', 'Groups', { displayName: 'g' })).body.id ?? '';
    const refusal = [400, expect.stringContaining('change it in the identity provider')];
    expect(await tell('delete', `entity/id/${id}`)).toEqual(refusal);
    expect(await tell('update', `entity/id/${id}`, { name: 'other' })).toEqual(refusal);
    expect(await tell('delete', `group/id/${group}`)).toEqual(refusal);
    expect(await tell('update', `group/id/${group}`, { member_entity_ids: [] })).toEqual(refusal);
    const to = await make('entity');
    expect(await tell('update', 'entity/merge', { to_entity_id: to, from_entity_ids: [id] })).toEqual(refusal);
    await ask('update', `entity/id/${id}`, { policies: 'p', disabled: true });
    expect((await scim('read', `Users/${id}`)).body.active).toBe(false);
    await ask('update', `group/id/${group}`, { policies: 'q' });
  });

  it('does not let somebody in again whom an operator has barred', async () => {
    const { ask, user, scim, make, service } = await world({ allow_user_adoption: true });
    const sync = (id: string, active: boolean) => scim('update', `Users/${id}`, { userName: 'ann', active });
    const bar = (id: string) => ask('update', `entity/id/${id}`, { disabled: true });
    const id = await user('ann');
    await bar(id);
    for (const active of [true, false, true]) {
      expect((await sync(id, active)).body.active).toBe(false);
      expect(await service.isBarred(id)).toBe(true);
    }
    await ask('update', `entity/id/${id}`, { disabled: false });
    await sync(id, false);
    await bar(id);
    expect((await sync(id, true)).body.active).toBe(false);

    const before = await make('entity', { name: 'bea', disabled: true });
    expect(await user('bea')).toBe(before);
    expect(await service.isBarred(before)).toBe(true);
  });

  it('takes its users and groups along when it goes', async () => {
    const { ask, tell, user, scim, keys, service, clock } = await world();
    const members = [{ value: await user('ann') }, { value: await user('bea') }];
    await scim('update', 'Groups', { displayName: 'g', members });
    await ask('delete', 'scim/client/okta');
    expect((await scim('read', 'Users')).status).toBe(403);
    expect(await tell('update', 'scim/client/okta', {})).toEqual([400, 'okta is being deleted']);
    await clock.advance(1000);
    expect(await tell('read', 'scim/client/okta')).toBeUndefined();
    expect(keys('scim/').filter((key) => !key.includes('/entra'))).toEqual([]);
    expect(await service.count(ROOT_NAMESPACE)).toBe(3);
  });

  it.each([
    ['an entity that is not there', { access_grant_principal: 'x' }, 'access_grant_principal'],
    ['an auth method that is not there', { alias_mount_accessor: 'x' }, 'invalid mount accessor'],
    ['the accessor of none', { alias_mount_accessor: '' }, 'alias_mount_accessor: expected'],
  ])('is refused with %s', async (_, data, text) => {
    const { tell, stranger } = await world();
    const sent = { access_grant_principal: stranger, ...data };
    expect(await tell('update', 'scim/client/new', sent)).toEqual([400, expect.stringContaining(text)]);
  });

  it('keeps its entity to itself', async () => {
    const { tell, other } = await world();
    const refused = await tell('update', 'scim/client/okta', { access_grant_principal: other });
    expect(refused).toEqual([400, expect.stringContaining('client entra')]);
  });
});

it('a page has fewer groups where they are large, and one at least', () => {
  const shown = (...counts: number[]) => withRoom(counts.map((memberCount) => ({ memberCount }))).length;
  expect([shown(60_000, 40_000, 1, 1), shown(200_000, 1), shown(1, 2, 3), shown()]).toEqual([2, 1, 3, 0]);
});

describe('many changes in one message', () => {
  it('do not copy all members each', () => {
    const group = { displayName: 'g', externalId: undefined, members: new Set(['a', 'b']) };
    const changed = (operation: 'add' | 'remove', id: string) =>
      patchedGroup(group, { operation, attribute: 'members', value: [{ value: id }] });
    expect(changed('add', 'c').members).toBe(group.members);
    expect(changed('remove', 'a').members).toBe(group.members);
    expect([...group.members]).toEqual(['b', 'c']);
  });

  it('do not gather more metadata than there may be', () => {
    const user = { userName: 'ann', externalId: undefined, active: true, metadata: {} };
    const value = Array.from({ length: 65 }, (_, at) => ({ key: `k${String(at)}`, value: 'v' }));
    const patch = { operation: 'add', attribute: METADATA.toLowerCase(), value } as const;
    expect(() => patchedUser(user, patch)).toThrow('cannot contain more than 64 pairs');
  });
});

describe('messages that are none', () => {
  it.each([
    ['read', 'Users', { filter: 'userName co "a"' }, 400, 'invalidFilter'],
    ['read', 'Users', { filter: 'userName eq "a' }, 400, 'invalidFilter'],
    ['read', 'Users', { filter: 'password eq "a"' }, 400, 'invalidFilter'],
    ['patch', 'Users/ID', {}, 400, 'invalidValue'],
    ['patch', 'Users/ID', { Operations: [{ op: 'move' }] }, 400, 'invalidSyntax'],
    ['patch', 'Users/ID', { Operations: [null] }, 400, 'invalidSyntax'],
    ['patch', 'Users/ID', { Operations: [{ op: 'remove' }] }, 400, 'noTarget'],
    ['patch', 'Users/ID', { Operations: [{ op: 'remove', path: 'userName' }] }, 400, 'mutability'],
    ['patch', 'Users/ID', { Operations: [{ op: 'replace', path: 'active', value: 'maybe' }] }, 400, 'invalidValue'],
    ['patch', 'Users/ID', { Operations: [{ op: 'replace', value: 'x' }] }, 400, 'invalidValue'],
    ['patch', 'Groups/ID', { Operations: [{ op: 'add', path: 'members[x]', value: 'x' }] }, 400, 'invalidPath'],
    [
      'patch',
      'Users/ID',
      { Operations: [{ op: 'remove', path: `${METADATA}:items[key eq "team"]` }] },
      400,
      'invalidPath',
    ],
    ['read', 'Me', {}, 501, undefined],
    ['read', 'Schemas/none', {}, 404, undefined],
    ['read', 'nothing/at/all', {}, 404, undefined],
  ] as const)('%s %s %j', async (operation, path, data, status, scimType) => {
    const { scim, user } = await world();
    const id = path.startsWith('Groups')
      ? (await scim('update', 'Groups', { displayName: 'g' })).body.id
      : await user('ann');
    const answer = await scim(operation, path.replace('ID', id ?? ''), data);
    expect([answer.status, answer.body.scimType]).toEqual([status, scimType]);
  });
});
