import { world } from './identity-world.fixture.ts';

const EXISTS = [400, expect.stringContaining('already exists')];

describe('create_only', () => {
  it.each(['entity', 'group'])('leaves the %s that has the name as it is', async (kind) => {
    const { make, tell } = world();
    const id = await make(kind, { name: 'ops', policies: 'a', create_only: true });
    expect(await tell('update', kind, { name: 'OPS', policies: 'b', create_only: true })).toEqual(EXISTS);
    expect(await tell('update', kind, { id, policies: 'b', create_only: true })).toEqual([400, expect.any(String)]);
    expect(await tell('read', `${kind}/id/${id}`)).toMatchObject({ name: 'ops', policies: ['a'] });
  });

  it('does not take an alias from another entity', async () => {
    const { make, tell, logIn } = world();
    const owner = await logIn('ann');
    const alias = { mount_accessor: 'userpass_1', canonical_id: await make('entity'), create_only: true };
    expect(await tell('update', 'entity-alias', { ...alias, name: 'Ann' })).toEqual(EXISTS);
    expect(await logIn('ann')).toBe(owner);
    await make('entity-alias', { ...alias, name: 'bob' });
    expect(await logIn('bob')).toBe(alias.canonical_id);
  });
});
