import { world } from './identity-world.fixture.ts';

describe('effective access', () => {
  it('names every source of a policy, and the subgroups through which a group is inherited', async () => {
    const { make, tell, enrolled } = world();
    const named = async (path: string, name: string, more: object) => ({
      id: await make(path, { name, ...more }),
      name,
    });
    const ann = await named('entity', 'ann', { policies: 'Base' });
    const dev = await named('group', 'dev', { policies: 'base,deploy', member_entity_ids: [ann.id] });
    const staff = await named('group', 'staff', { policies: 'wiki', member_group_ids: [dev.id] });
    await named('group', 'other', { policies: 'admin' });
    enrolled.set(ann.id, 'totp');
    const [ofDev, ofStaff] = [dev, staff].map((group) => ({ type: 'group', ...group }));
    const ofGroups = [
      { name: 'deploy', sources: [ofDev] },
      { name: 'wiki', sources: [ofStaff] },
    ];
    expect(await tell('read', `entity/id/${ann.id}/access`)).toEqual({
      groups: [
        { ...dev, type: 'internal', direct: true, via: [] },
        { ...staff, type: 'internal', direct: false, via: [dev] },
      ],
      policies: [{ name: 'base', sources: [{ type: 'entity', ...ann }, ofDev] }, ...ofGroups],
      enrolled_mfa_method_ids: ['totp'],
    });
    expect(await tell('read', `group/id/${dev.id}/access`)).toEqual({
      groups: [{ ...staff, type: 'internal', direct: true, via: [] }],
      policies: [{ name: 'base', sources: [ofDev] }, ...ofGroups],
    });
  });
});
