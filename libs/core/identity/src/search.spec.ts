import { requestOf, world } from './identity-world.fixture.ts';

interface Listed {
  readonly keys: readonly string[];
  readonly key_info: Readonly<Record<string, { readonly name: string }>>;
}

function searching() {
  const all = world();
  const list = async (path: string, query: Record<string, unknown> = {}) =>
    (await all.ask('list', path, query))?.data as Listed | undefined;
  const names = async (path: string, query: Record<string, unknown> = {}) => {
    const listed = await list(path, { sort: 'name', ...query });
    return listed?.keys.map((id) => listed.key_info[id]?.name) ?? [];
  };
  return { ...all, list, names };
}

describe('searching entities and groups', () => {
  it('matches part of a name or alias name in any case, or a whole ID', async () => {
    const { make, names } = searching();
    const [ann, bob] = [await make('entity', { name: 'Joanna' }), await make('entity', { name: 'bob' })];
    await make('entity', { name: 'eve' });
    await make('entity-alias', { name: 'ANN@example.com', canonical_id: bob, mount_accessor: 'ldap_1' });
    expect(await names('entity/id', { search: 'aNn' })).toEqual(['bob', 'Joanna']);
    expect(await names('entity/id', { search: ann })).toEqual(['Joanna']);
    expect(await names('entity/id', { search: '.*' })).toEqual([]);
    const ops = await make('group', { name: 'ops', type: 'external' });
    await make('group', { name: 'dev' });
    await make('group-alias', { name: 'Operators', canonical_id: ops, mount_accessor: 'ldap_1' });
    expect(await names('group/id', { search: 'rator' })).toEqual(['ops']);
  });

  it('pages through matches that are far apart', async () => {
    const { make, names, list } = searching();
    for (let n = 1000; n < 1600; n++) await make('entity', { name: `${String(n)}${n % 280 === 0 ? '-x' : ''}` });
    await make('entity', { name: 'z-x' });
    expect(await names('entity/id', { search: '-x', limit: 2 })).toEqual(['1120-x', '1400-x']);
    expect(await names('entity/id', { search: '-x', limit: 2, after: '1400-X' })).toEqual(['z-x']);
    const { keys = [] } = (await list('entity/id')) ?? {};
    expect(keys).toEqual([...new Set(keys)].sort());
    expect(keys).toHaveLength(601);
    expect((await list('entity/id', { after: keys[9], limit: 300 }))?.keys).toEqual(keys.slice(10, 310));
  });

  it('pages the members of a group in the order of the whole list', async () => {
    const { make, names } = searching();
    const ids = [];
    for (const name of ['b', 'A/b', 'a%', 'a b', 'é', '😀', '\uffee']) ids.push(await make('entity', { name }));
    const all = await names('entity/id');
    await make('entity', { name: 'a stranger' });
    const sub = await make('group', { name: 'sub' });
    const team = await make('group', { name: 'team', member_entity_ids: ids, member_group_ids: [sub] });
    const members = `group/id/${team}/members`;
    expect(await names(members)).toEqual(all);
    expect(await names(members, { after: all[1], limit: 3 })).toEqual(all.slice(2, 5));
    expect(await names(members, { search: 'a b' })).toEqual(['a b']);
    expect(await names(members, { search: ' a ' })).toEqual(['a b', 'a%', 'A/b']);
    expect(await names(`group/id/${team}/subgroups`)).toEqual(['sub']);
    expect(await names('group/id/unknown/members')).toEqual([]);
  });

  it('filters by IDs, and adds details only on request', async () => {
    const { make, list, tell } = searching();
    const id = await make('entity', { name: 'ann', disabled: true });
    await make('entity', { name: 'bob' });
    const ann = { name: 'ann', aliases: [] };
    expect(await list('entity/id', { ids: `${id},unknown,${id}` })).toEqual({ keys: [id], key_info: { [id]: ann } });
    expect((await list('entity/id', { detailed: true }))?.key_info[id]).toEqual({ ...ann, disabled: true });
    expect(await tell('list', 'entity/id', { sort: 'age' })).toEqual([400, expect.stringContaining('sort')]);
  });

  it('stops once the client has gone', async () => {
    const { ask } = searching();
    const request = requestOf({ signal: AbortSignal.abort(new Error('gone')) });
    await expect(ask('list', 'entity/id', { search: 'x' }, { request })).rejects.toThrow('gone');
  });

  it('shows nothing of another namespace', async () => {
    const { make, ask } = searching();
    const id = await make('entity', { name: 'ann' });
    const team = await make('group', { name: 'team', member_entity_ids: [id] });
    const elsewhere = { request: requestOf({ namespace: { id: 'other', path: 'other/' } }) };
    expect(await ask('list', 'entity/id', { ids: id }, elsewhere)).toBeUndefined();
    expect(await ask('list', `group/id/${team}/members`, {}, elsewhere)).toBeUndefined();
    expect(await ask('read', `entity/id/${id}/access`, {}, elsewhere)).toBeUndefined();
    expect(await ask('read', `group/id/${team}/access`, {}, elsewhere)).toBeUndefined();
  });
});
