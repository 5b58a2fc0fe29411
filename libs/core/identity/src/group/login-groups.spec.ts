import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world as identityWorld } from '../identity-world.fixture.ts';

async function world() {
  const { service, transactor, make, tell, logIn, keys } = identityWorld();
  const id = await logIn('ann', 'ldap_1');
  const group = async (name: string, mountAccessor = 'ldap_1'): Promise<string> => {
    const groupId = await make('group', { name, type: 'external', policies: [`p-${name}`] });
    await make('group-alias', { name, mount_accessor: mountAccessor, canonical_id: groupId });
    return groupId;
  };
  const follow = (names: readonly string[], accessor = 'ldap_1', entityId = id) =>
    transactor.run((tx) => service.followLogin(tx, entityId, accessor, names));
  const policies = () => service.policiesOf(id, ROOT_NAMESPACE);
  return { id, service, transactor, make, tell, group, follow, policies, keys };
}

describe('groups of a login', () => {
  it('get the entity, and lose it once the source no longer names them', async () => {
    const { id, tell, group, follow, policies } = await world();
    const [devs, ops] = [await group('devs'), await group('ops')];
    await follow(['devs', 'unknown']);
    expect(await policies()).toEqual(['p-devs']);
    await follow(['OPS', 'devs']);
    expect(await policies()).toEqual(['p-devs', 'p-ops']);
    expect(await tell('read', `entity/id/${id}`)).toMatchObject({ direct_group_ids: [devs, ops] });
    await follow(['ops']);
    expect(await tell('read', `group/id/${devs}`)).toMatchObject({ member_entity_ids: [], modify_index: 4 });
    expect(await tell('read', `group/id/${ops}`)).toMatchObject({ member_entity_ids: [id], modify_index: 3 });
    await follow([]);
    expect(await policies()).toEqual([]);
  });

  it('are none whose names only look alike: the source tells them apart', async () => {
    const { group, follow, policies } = await world();
    await group('backend');
    await group('e\u0301quipe');
    await follow(['bac\u212aend', 'e\u0301quipe']);
    expect(await policies()).toEqual(['p-\u00e9quipe']);
  });

  it('are those of its own mount', async () => {
    const { id, group, follow, policies, make } = await world();
    await group('devs');
    await group('others', 'jwt_1');
    await make('entity-alias', { name: 'ann', mount_accessor: 'jwt_1', canonical_id: id });
    await make('group', { name: 'own', member_entity_ids: [id], policies: ['p-own'] });
    await follow(['devs', 'others']);
    await follow(['others'], 'jwt_1');
    expect(await policies()).toEqual(['p-devs', 'p-others', 'p-own']);
    await follow([]);
    expect(await policies()).toEqual(['p-others', 'p-own']);
  });

  it('are seen by the transaction of the login itself', async () => {
    const { id, service, transactor, group } = await world();
    await group('devs');
    const seen = await transactor.run(async (tx) => {
      await service.followLogin(tx, id, 'ldap_1', ['devs']);
      return service.policiesOf(id, ROOT_NAMESPACE, tx);
    });
    expect(seen).toEqual(['p-devs']);
  });

  it('change the version of the entity, and leave it where nothing changes', async () => {
    const { id, service, group, follow } = await world();
    await group('devs');
    const before = await service.versionOf(id, ROOT_NAMESPACE);
    await follow(['devs']);
    const after = await service.versionOf(id, ROOT_NAMESPACE);
    expect(after).not.toBe(before);
    await follow(['devs']);
    expect(await service.versionOf(id, ROOT_NAMESPACE)).toBe(after);
  });

  it('get nobody who is gone', async () => {
    const { group, follow, keys } = await world();
    await group('devs');
    await follow(['devs'], 'ldap_1', 'gone');
    expect(keys('member/')).toEqual([]);
  });

  it('do not hold up logins at the same time, and count all of them', async () => {
    const { tell, group, follow, transactor, service } = await world();
    const devs = await group('devs');
    const ids = await Promise.all(
      Array.from({ length: 30 }, async (_, number) => {
        const { id } = await transactor.run((tx) =>
          service.entityForLogin(tx, 'ldap_1', { name: `user-${String(number)}` }, ROOT_NAMESPACE),
        );
        await follow(['devs'], 'ldap_1', id);
        return id;
      }),
    );
    expect(await tell('read', `group/id/${devs}`)).toMatchObject({ member_entity_ids: ids.sort(), modify_index: 32 });
    expect(await tell('list', 'group/id')).toMatchObject({ key_info: { [devs]: { num_member_entities: 30 } } });
    expect(await service.count(ROOT_NAMESPACE)).toBe(31);
  });
});
