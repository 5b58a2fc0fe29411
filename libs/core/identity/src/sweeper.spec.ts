import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world } from './identity-world.fixture.ts';

describe('a mount that is gone', () => {
  it('takes all aliases on it with it, and the members of its external groups', async () => {
    const { service, transactor, clock, logIn, make, tell, keys } = world();
    const ids = await Promise.all(
      Array.from({ length: 300 }, (_, number) => logIn(`user-${String(number)}`, 'ldap_1')),
    );
    const [first = '', second = ''] = ids;
    await make('entity-alias', { name: 'first', mount_accessor: 'userpass_1', canonical_id: first });
    const group = await make('group', { name: 'devs', type: 'external' });
    await make('group-alias', { name: 'devs', mount_accessor: 'ldap_1', canonical_id: group });
    await transactor.run((tx) => service.followLogin(tx, first, 'ldap_1', ['devs']));
    await transactor.run((tx) => service.forgetMount(tx, 'ldap_1', ROOT_NAMESPACE));
    await clock.advance(1000);
    expect(await tell('read', `entity/id/${first}`)).toMatchObject({ aliases: [{ name: 'first' }], group_ids: [] });
    expect(await tell('read', `entity/id/${second}`)).toMatchObject({ aliases: [] });
    expect(await tell('read', `group/id/${group}`)).toMatchObject({ alias: {}, member_entity_ids: [] });
    expect(keys('entity-alias-name/')).toEqual(['userpass_1/first']);
    expect(keys('gone/')).toEqual([]);
    expect(await service.count(ROOT_NAMESPACE)).toBe(300);
  });

  it('is cleaned up after a failure of the store, and by the next active node', async () => {
    const { store, service, transactor, clock, logIn, keys } = world();
    await logIn('ann', 'ldap_1');
    service.deactivate();
    await transactor.run((tx) => service.forgetMount(tx, 'ldap_1', ROOT_NAMESPACE));
    await clock.advance(120_000);
    expect(keys('entity-alias/')).toHaveLength(1);
    store.writesLeft = 0;
    service.activate();
    await clock.advance(100);
    expect(keys('entity-alias/')).toHaveLength(1);
    store.writesLeft = Number.POSITIVE_INFINITY;
    await clock.advance(2000);
    expect(keys('entity-alias/')).toEqual([]);
  });
});
