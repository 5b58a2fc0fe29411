import { jest } from '@jest/globals';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world } from '../identity-world.fixture.ts';

const NOW = '2023-11-14T22:13:20.000Z';

describe('identity/group', () => {
  it('makes a group, and shows it by id and by any spelling of its name', async () => {
    const { tell, make } = world();
    const entity = await make('entity', { name: 'ann' });
    const id = await make('group', {
      name: 'Devs/All',
      member_entity_ids: [entity],
      metadata: 'k=v',
      policies: 'B, a',
    });
    const shown = {
      alias: {},
      creation_time: NOW,
      id,
      last_update_time: NOW,
      member_entity_ids: [entity],
      member_group_ids: null,
      metadata: { k: 'v' },
      modify_index: 1,
      name: 'Devs/All',
      namespace_id: 'root',
      parent_group_ids: null,
      policies: ['B', 'a'],
      type: 'internal',
    };
    expect(await tell('read', `group/id/${id}`)).toEqual(shown);
    expect(await tell('read', 'group/name/devs/ALL')).toEqual(shown);
    expect(await tell('update', 'lookup/group', { name: 'DEVS/all' })).toEqual(shown);
    expect(await tell('read', 'group/id/none')).toBeUndefined();
  });

  it('resolves a member once, and again after each change of it or of a group above it', async () => {
    const { service, make, tell, store } = world();
    // As the barrier does, return the same object until a record changes.
    const parsed = new Map<string, unknown>();
    jest.spyOn(store, 'getParsed').mockImplementation((key, parse) => {
      const bytes = store.get(key);
      const content = `${key} ${String(bytes)}`;
      if (bytes && !parsed.has(content)) parsed.set(content, parse(bytes));
      return parsed.get(content);
    });
    const entityId = await make('entity', { name: 'ann' });
    const inner = await make('group', { name: 'inner', member_entity_ids: entityId });
    await make('group', { name: 'outer', policies: 'old', member_group_ids: inner });
    const resolve = () => service.resolve({ entityId, namespace: ROOT_NAMESPACE, noIdentityPolicies: false });
    expect(await resolve()).toBe(await resolve());
    for (const [path, change, policies, isDisabled] of [
      ['group/name/outer', { policies: 'new' }, ['new'], false],
      ['group/name/outer', { metadata: 'k=v' }, ['new'], false],
      ['group/name/outer', { member_group_ids: [] }, [], false],
      ['entity/name/ann', { disabled: true }, [], true],
    ] as const) {
      await tell('update', path, change);
      const version = await service.versionOf(entityId, ROOT_NAMESPACE);
      expect(await resolve()).toMatchObject({ policies, isDisabled, version });
    }
  });

  it('gives each member the policies of the group and of all groups above it, at once', async () => {
    const { service, make, tell } = world();
    const entity = await make('entity', { name: 'ann', policies: 'own' });
    const inner = await make('group', { name: 'inner', policies: 'in', member_entity_ids: entity });
    const middle = await make('group', { name: 'middle', member_group_ids: inner });
    const outer = await make('group', { name: 'outer', policies: ['out', 'own'], member_group_ids: [middle, inner] });
    const policies = () => service.policiesOf(entity, ROOT_NAMESPACE);
    expect(await policies()).toEqual(['in', 'out', 'own']);
    expect(await tell('read', `entity/id/${entity}`)).toMatchObject({
      direct_group_ids: [inner],
      inherited_group_ids: expect.arrayContaining([middle, outer]) as unknown,
      policies: ['own'],
    });
    expect((await service.entity(entity))?.groups.map(({ name }) => name).sort()).toEqual(['inner', 'middle', 'outer']);
    const versions = [await service.versionOf(entity, ROOT_NAMESPACE)];
    await tell('update', `group/id/${outer}`, { policies: ['new'] });
    expect(await policies()).toEqual(['in', 'new', 'own']);
    versions.push(await service.versionOf(entity, ROOT_NAMESPACE));
    await tell('update', `group/id/${outer}`, { member_group_ids: [] });
    expect(await policies()).toEqual(['in', 'own']);
    versions.push(await service.versionOf(entity, ROOT_NAMESPACE));
    await tell('delete', 'group/name/INNER');
    expect(await policies()).toEqual(['own']);
    versions.push(await service.versionOf(entity, ROOT_NAMESPACE));
    expect(new Set(versions).size).toBe(4);
  });

  it('gives a disabled entity nothing, and nobody anything in another namespace', async () => {
    const { service, make, tell } = world();
    const entity = await make('entity', { name: 'ann' });
    await make('group', { name: 'g', policies: 'p', member_entity_ids: entity });
    expect(await service.policiesOf(entity, { id: 'other', path: 'other/' })).toEqual([]);
    await tell('update', `entity/id/${entity}`, { disabled: true });
    expect(await service.policiesOf(entity, ROOT_NAMESPACE)).toEqual([]);
  });

  it('lets no group be a part of itself, by however many others', async () => {
    const { tell, make } = world();
    const first = await make('group', { name: 'g0' });
    let last = first;
    for (let number = 1; number < 5; number++)
      last = await make('group', { name: `g${String(number)}`, member_group_ids: last });
    expect(await tell('update', `group/id/${first}`, { member_group_ids: [last] })).toEqual([
      400,
      `cyclic relationship detected for member group ID "${last}"`,
    ]);
    expect(await tell('update', `group/id/${first}`, { member_group_ids: [first] })).toEqual([
      400,
      `member group ID "${first}" is same as the ID of the group`,
    ]);
    expect(await tell('read', `group/id/${first}`)).toMatchObject({ member_group_ids: null });
  });

  it('lets no circle come about by two changes at the same time', async () => {
    const { tell, make } = world();
    const [a, b] = [await make('group', { name: 'a' }), await make('group', { name: 'b' })];
    const both = await Promise.all([
      tell('update', `group/id/${a}`, { member_group_ids: [b] }),
      tell('update', `group/id/${b}`, { member_group_ids: [a] }),
    ]);
    expect(both.filter((outcome) => outcome === undefined)).toHaveLength(1);
  });

  it.each<[Record<string, unknown>, string]>([
    [{ id: 'none' }, 'invalid group ID'],
    [{ name: 'x', type: 'strange' }, 'invalid group type "strange"'],
    [{ name: 'x', policies: [' RO\u0000OT'] }, 'policies cannot contain root'],
    [{ name: 'x'.repeat(10_000) }, 'too long'],
    [{ name: 'x', metadata: { 'vault-x': '1' } }, 'reserved'],
    [{ name: 'x', metadata: { 'a b': '1' } }, 'invalid characters'],
    [{ name: 'x', metadata: { a: 'x'.repeat(513) } }, 'too long'],
    [{ name: 'x', metadata: Object.fromEntries(Array.from({ length: 65 }, (_, at) => [`k${String(at)}`, ''])) }, '64'],
    [{ name: 'x', member_entity_ids: ['none'] }, 'invalid entity ID "none"'],
    [{ name: 'x', member_group_ids: ['none'] }, 'invalid member group ID "none"'],
    [{ name: 'x', type: 'external', member_entity_ids: [] }, "member entities can't be set manually for external"],
    [{ name: 'x', type: 'external', member_group_ids: [] }, "member groups can't be set for external groups"],
  ])('refuses %j', async (sent, text) => {
    const { tell } = world();
    expect(await tell('update', 'group', sent)).toEqual([400, expect.stringContaining(text)]);
    expect(await tell('list', 'group/id')).toBeUndefined();
  });

  it('keeps names and types apart', async () => {
    const { tell, make } = world();
    await make('group', { name: 'a' });
    const b = await make('group', { name: 'b' });
    expect(await tell('update', `group/id/${b}`, { name: 'A' })).toEqual([400, 'group name is already in use']);
    expect(await tell('update', 'group', { name: 'b', type: 'external' })).toEqual([
      400,
      'group type cannot be changed',
    ]);
    expect(await tell('update', `group/id/${b}`, { name: 'B' })).toBeUndefined();
    expect(await tell('list', 'group/name')).toEqual({ keys: ['a', 'B'] });
  });

  it('leaves nothing behind, neither in its members nor in other groups', async () => {
    const { tell, make, keys, clock } = world();
    const entities = await Promise.all(
      Array.from({ length: 300 }, (_, number) => make('entity', { name: `e${String(number)}` })),
    );
    const before = keys();
    const inner = await make('group', { name: 'inner' });
    const outer = await make('group', { name: 'outer', member_group_ids: inner });
    const group = await make('group', { name: 'g', member_entity_ids: entities, member_group_ids: outer });
    await tell('delete', `entity/id/${String(entities[0])}`);
    expect(await tell('list', 'group/id')).toMatchObject({ key_info: { [group]: { num_member_entities: 299 } } });
    await tell('delete', `group/id/${group}`);
    expect(await tell('read', `group/id/${outer}`)).toMatchObject({ parent_group_ids: [] });
    await tell('delete', `group/id/${outer}`);
    await tell('delete', `group/id/${inner}`);
    await clock.advance(1000);
    const left = keys();
    expect(left.filter((key) => !before.includes(key))).toEqual([]);
    expect(await tell('read', `entity/id/${String(entities[1])}`)).toMatchObject({ group_ids: [] });
  });
});

describe('identity/group-alias', () => {
  it('makes an external group where none is named, and moves to another one', async () => {
    const { ask, tell, make } = world();
    const made = (await ask('update', 'group-alias', { name: 'Devs', mount_accessor: 'ldap_1' }))?.data;
    const { id, canonical_id: first } = made as { readonly id: string; readonly canonical_id: string };
    expect(await tell('read', `group/id/${first}`)).toMatchObject({ type: 'external', alias: { id, name: 'Devs' } });
    const second = await make('group', { name: 'second', type: 'external' });
    const moved = { name: 'Devs', mount_accessor: 'ldap_1', canonical_id: second };
    expect(await tell('update', `group-alias/id/${id}`, moved)).toEqual({ id, canonical_id: second });
    expect(await tell('update', `group-alias/id/${id}`, moved)).toBeUndefined();
    expect(await tell('read', `group/id/${first}`)).toMatchObject({ alias: {} });
    const sent = { alias_name: 'DEVS', alias_mount_accessor: 'ldap_1' };
    expect(await tell('update', 'lookup/group', sent)).toMatchObject({ id: second });
    expect(await tell('update', 'lookup/group', { alias_id: id })).toMatchObject({ id: second });
    expect(await tell('list', 'group-alias/id')).toMatchObject({ keys: [id], key_info: { [id]: { name: 'Devs' } } });
    await tell('delete', `group-alias/id/${id}`);
    expect(await tell('read', `group-alias/id/${id}`)).toBeUndefined();
    expect(await tell('list', 'group-alias/id')).toBeUndefined();
  });

  it('refuses what a mount or a group cannot have', async () => {
    const { tell, make } = world();
    const internal = await make('group', { name: 'internal' });
    await make('group-alias', { name: 'devs', mount_accessor: 'ldap_1' });
    const refused = async (sent: Record<string, unknown>, text: string) =>
      expect(await tell('update', 'group-alias', sent)).toEqual([400, text]);
    const devs = { name: 'devs', mount_accessor: 'ldap_1' };
    await refused({ ...devs, name: 'DEVS' }, 'combination of mount and group alias name is already in use');
    await refused({ ...devs, canonical_id: internal }, "alias can't be set on an internal group");
    await refused({ ...devs, canonical_id: 'none' }, "invalid group ID given in 'canonical_id'");
    await refused({ ...devs, mount_accessor: 'none' }, 'invalid mount accessor "none"');
    await refused({ ...devs, id: 'none' }, 'invalid group alias ID');
    await refused({ name: 'devs' }, 'missing mount_accessor');
    await refused({ mount_accessor: 'ldap_1' }, 'missing alias name');
    await refused({ ...devs, name: 'x'.repeat(2000) }, 'the name of the alias is too long');
  });
});
