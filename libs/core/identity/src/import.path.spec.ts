import { world } from './identity-world.fixture.ts';

const ID = '11111111-2222-4333-8444-555555555555';
const ROOT = { decision: { effect: 'permit', root: true } as never };

describe('identity/entity/import', () => {
  it('takes over an entity under its id, with what it had', async () => {
    const { tell } = world();
    const sent = {
      id: ID,
      name: 'Ann',
      policies: ['Own'],
      metadata: { team: 'a' },
      aliases: [{ mount_accessor: 'userpass_1', name: 'ann', custom_metadata: { a: 'b' } }],
      merged_entity_ids: [ID.replace('1', '2')],
      creation_time: '2020-02-03T04:05:06Z',
    };
    expect(await tell('update', 'entity/import', sent, ROOT)).toBeUndefined();
    expect(await tell('read', `entity/id/${ID}`)).toMatchObject({
      name: 'Ann',
      policies: ['Own'],
      metadata: { team: 'a' },
      aliases: [{ name: 'ann', custom_metadata: { a: 'b' } }],
      merged_entity_ids: sent.merged_entity_ids,
      creation_time: '2020-02-03T04:05:06.000Z',
    });
    expect(await tell('update', 'entity/import', sent, ROOT)).toEqual([400, expect.stringContaining('already exists')]);
  });

  it.each<[string, Record<string, unknown>]>([
    ['policies cannot contain root', { policies: ['Root'] }],
    ['the name of the entity is too long', { name: 'x'.repeat(10_000) }],
    ['the name of the alias is too long', { aliases: [{ mount_accessor: 'userpass_1', name: 'x'.repeat(10_000) }] }],
    ['invalid mount accessor "gone_1"', { aliases: [{ mount_accessor: 'gone_1', name: 'x' }] }],
    [
      'merged_from_canonical_ids',
      { aliases: [{ mount_accessor: 'userpass_1', name: 'x', merged_from_canonical_ids: [1] }] },
    ],
    ['reserved', { metadata: { 'vault-x': 'y' } }],
    ['expected a UUID', { id: 'mine' }],
  ])('refuses as where an entity is made: %s', async (text, sent) => {
    const { tell } = world();
    expect(await tell('update', 'entity/import', { id: ID, ...sent }, ROOT)).toEqual([
      400,
      expect.stringContaining(text),
    ]);
    expect(await tell('read', `entity/id/${ID}`)).toBeUndefined();
  });
});
