import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world } from '../identity-world.fixture.ts';
import { groupById, putGroup } from './groups.ts';

const ALIAS = { name: 'eng', mount_accessor: 'ldap_1' };

/** Nothing runs in the background until `sweep`. */
async function groupOf(size: number) {
  const all = world();
  const { service, transactor, make, logIn, tell, clock } = all;
  service.deactivate();
  const group = await make('group', { name: 'eng', type: 'external', policies: ['eng'] });
  const path = `group-alias/id/${await make('group-alias', { ...ALIAS, canonical_id: group })}`;
  const follow = (id: string, names?: readonly string[]) =>
    transactor.run((tx) => service.followLogin(tx, id, 'ldap_1', names));
  const ids: string[] = [];
  for (let at = 0; at < size; at++) ids.push(await logIn(`user-${String(at)}`, 'ldap_1'));
  for (const id of ids.sort()) await follow(id, ['eng']);
  const holders = async (): Promise<readonly string[]> => {
    const policies = await Promise.all(ids.map((id) => service.policiesOf(id, ROOT_NAMESPACE)));
    return ids.filter((_, at) => policies[at]?.includes('eng'));
  };
  const members = async (): Promise<unknown> =>
    ((await tell('read', `group/id/${group}`)) as { readonly member_entity_ids: unknown }).member_entity_ids ?? [];
  const sweep = (): Promise<void> => {
    service.activate();
    return clock.advance(1000);
  };
  expect(await holders()).toEqual(ids);
  return { ...all, group, path, ids, follow, holders, members, sweep };
}

describe('the memberships that a group alias granted', () => {
  it.each<[string, (w: Awaited<ReturnType<typeof groupOf>>) => Promise<unknown>]>([
    ['renamed', (w) => w.ask('update', w.path, { ...ALIAS, name: 'ops' })],
    ['moved to another mount', (w) => w.ask('update', w.path, { ...ALIAS, mount_accessor: 'jwt_1' })],
    [
      'moved to another group',
      async (w) => w.ask('update', w.path, { ...ALIAS, canonical_id: await w.make('group', { type: 'external' }) }),
    ],
    ['deleted', (w) => w.ask('delete', w.path)],
    ['on a disabled mount', (w) => w.transactor.run((tx) => w.service.forgetMount(tx, 'ldap_1', ROOT_NAMESPACE))],
  ])('end at once when it is %s', async (_, change) => {
    const w = await groupOf(2);
    await change(w);
    expect(await w.holders()).toEqual([]);
    await w.sweep();
    expect([await w.holders(), await w.members()]).toEqual([[], []]);
  });

  it('end with a warning when it is replaced', async () => {
    const { ask, group, holders } = await groupOf(1);
    const response = await ask('update', 'group-alias', { ...ALIAS, mount_accessor: 'jwt_1', canonical_id: group });
    expect(response?.warnings).toEqual([expect.stringContaining('only one alias')]);
    expect(await holders()).toEqual([]);
  });

  it.each(['eng', 'ENG'])('stay when it is rewritten as %s', async (name) => {
    const { ask, path, group, holders, ids } = await groupOf(1);
    const response = await ask('update', path, { ...ALIAS, name, canonical_id: group });
    expect([response?.warnings, await holders()]).toEqual([undefined, ids]);
  });

  it('end at once in a large group, whose cleanup spares those who have logged in again', async () => {
    const { ask, tell, path, group, ids, follow, holders, members, sweep, keys } = await groupOf(140);
    await ask('update', path, { ...ALIAS, name: 'ops' });
    expect(await holders()).toEqual([]);
    const again = ids.slice(0, 130);
    for (const id of again) await follow(id, ['ops']);
    await sweep();
    expect([await holders(), await members(), keys('gone/')]).toEqual([again, again, []]);
    expect(await tell('list', 'group/id')).toMatchObject({ key_info: { [group]: { num_member_entities: 130 } } });
  });

  it('count after a merge and an import', async () => {
    const { ask, make, path, group, ids, follow, holders } = await groupOf(2);
    const [first = '', second = ''] = ids;
    await ask('update', path, { ...ALIAS, name: 'ops' });
    await follow(first, ['ops']);
    const merged = await make('entity');
    await ask('update', 'entity/merge', { to_entity_id: merged, from_entity_ids: [first] });
    expect(await holders()).toEqual([first]);
    const imported = { name: 'eng', type: 'external', policies: ['eng'], alias: { ...ALIAS, name: 'ops' } };
    await ask(
      'update',
      'group/import',
      { ...imported, id: group, replace: true, member_entity_ids: [merged, second] },
      { decision: { effect: 'permit', root: true } as never },
    );
    expect(await holders()).toEqual(ids);
  });

  it.each([[[]], [undefined]])('end at a login with the groups %j if an earlier release replaced it', async (names) => {
    const { transactor, group, ids, follow, holders } = await groupOf(1);
    await transactor.run(async (tx) => {
      const stored = await groupById(tx, group);
      if (stored?.alias) await putGroup(tx, { ...stored, alias: { ...stored.alias, mountAccessor: 'jwt_1' } }, stored);
    });
    for (const id of ids) await follow(id, names);
    expect(await holders()).toEqual([]);
  });

  it('stay at a login that reports no groups', async () => {
    const { ids, follow, holders } = await groupOf(1);
    for (const id of ids) await follow(id);
    expect(await holders()).toEqual(ids);
  });
});
