import { ROOT_NAMESPACE } from '@coffer/sdk';
import { putEntity } from './entities.ts';
import { world as identityWorld } from './identity-world.fixture.ts';

const JWT = 'jwt_1';

function world() {
  const all = identityWorld();
  const { service, transactor, clock, tell } = all;
  /** Stores an entity for a spelling as release 0.6.0 did, whatever other spellings exist. */
  const stored = async (name: string) => {
    await clock.advance(1);
    const alias = service.newAlias(JWT, name, {});
    const entity = { ...service.newEntity(ROOT_NAMESPACE), aliases: [alias] };
    await transactor.run((tx) => putEntity(tx, entity));
    return { id: entity.id, aliasId: alias.id };
  };
  const setDisabled = (id: string, disabled: boolean) => tell('update', `entity/id/${id}`, { disabled });
  const templateName = async (id: string) => (await service.entity(id))?.aliases[0]?.name;
  const duplicates = async () =>
    (await service.duplicateFinder.find()).map((aliases) => aliases.map(({ alias }) => alias.name));
  return { ...all, stored, setDisabled, templateName, duplicates };
}

it.each([
  ['Kim.Ray@Example.com', 'kim.ray@example.com'],
  ["o'neil+ops@example.co.uk", "O'Neil+Ops@EXAMPLE.co.uk"],
  ['kim_example.com#EXT#@corp.onmicrosoft.com', 'Kim_Example.com#ext#@corp.onmicrosoft.com'],
  ['Émile@example.fr', 'émile@example.fr'],
])('%s and %s are one entity, which keeps the first spelling', async (first, second) => {
  const { logIn, tell, templateName } = world();
  const id = await logIn(first, JWT);
  expect(await logIn(second, JWT)).toBe(id);
  expect(await tell('update', 'lookup/entity', { alias_name: second, alias_mount_accessor: JWT })).toMatchObject({
    id,
  });
  expect(await templateName(id)).toBe(first);
});

it.each([
  ['AbCd1234', 'abcd1234'],
  ['AbCd1234@clients', 'abcd1234@clients'],
  ['repo:acme/shop:ref:refs/heads/Fix@v1.2', 'repo:acme/shop:ref:refs/heads/fix@v1.2'],
  ['samlp|acme|Kim@example.com', 'samlp|acme|kim@example.com'],
  ['kim@example.com', '\u212aim@example.com'],
])('%s and %s stay distinct, and are no duplicates', async (first, second) => {
  const { logIn, claim, setDisabled, duplicates } = world();
  const id = await logIn(first, JWT);
  await setDisabled(id, true);
  expect(await claim(second, JWT)).toMatchObject({ disabled: false, isNew: true });
  expect(await duplicates()).toEqual([]);
});

it('returns an alias as it was written, and renames it only by its ID', async () => {
  const { stored, tell, templateName } = world();
  const { id, aliasId } = await stored('Kim@example.com');
  const path = `entity-alias/id/${aliasId}`;
  await tell('update', 'entity-alias', { name: 'kim@example.com', mount_accessor: JWT });
  await tell('update', path, { name: 'kim@example.com', mount_accessor: JWT, custom_metadata: { a: 'b' } });
  expect(await tell('read', path)).toMatchObject({ name: 'kim@example.com', canonical_id: id });
  expect(await templateName(id)).toBe('Kim@example.com');
  await tell('update', path, { name: 'KIM@example.com' });
  expect(await templateName(id)).toBe('KIM@example.com');
});

it('rejects a rename that would make a duplicate', async () => {
  const { stored, tell } = world();
  await stored('Kim@example.com');
  const { aliasId } = await stored('lou@example.com');
  const answer = await tell('update', `entity-alias/id/${aliasId}`, { name: 'kim@example.com' });
  expect(answer).toEqual([400, expect.stringContaining('already exists')]);
});

it('moves the alias of a disabled entity only by its ID', async () => {
  const { stored, setDisabled, make, tell, claim } = world();
  const { id, aliasId } = await stored('Kim@example.com');
  await setDisabled(id, true);
  const sent = { name: 'kim@example.com', mount_accessor: JWT, canonical_id: await make('entity') };
  expect(await tell('update', 'entity-alias', sent)).toEqual([400, expect.stringContaining(aliasId)]);
  expect(await claim('kim@example.com', JWT)).toEqual({ id, disabled: true });
  await tell('update', `entity-alias/id/${aliasId}`, sent);
  expect(await claim('kim@example.com', JWT)).toEqual({ id: sent.canonical_id, disabled: false });
});

describe('stored duplicates', () => {
  it('keep their logins, and a new spelling reaches the oldest', async () => {
    const { stored, logIn, tell } = world();
    const older = await stored('Kim@example.com');
    const newer = await stored('kim@example.com');
    expect(await logIn('kim@example.com', JWT)).toBe(newer.id);
    expect(await logIn('Kim@example.com', JWT)).toBe(older.id);
    expect(await logIn('KIM@example.com', JWT)).toBe(older.id);
    expect(await tell('read', `entity/id/${older.id}`)).toMatchObject({ duplicate_entity_ids: [newer.id] });
    const edit = { name: 'kim@example.com', custom_metadata: { a: 'b' } };
    expect(await tell('update', `entity-alias/id/${newer.aliasId}`, edit)).toMatchObject({ canonical_id: newer.id });
  });

  it('block the logins and tokens of each other while one is disabled', async () => {
    const { stored, service, claim, setDisabled } = world();
    const { id } = await stored('Kim@example.com');
    const other = await stored('kim@example.com');
    const token = { entityId: id, namespace: ROOT_NAMESPACE };
    for (const disabled of [false, true, false]) {
      await setDisabled(other.id, disabled);
      expect(await claim('Kim@example.com', JWT)).toEqual({ id, disabled });
      expect(await service.isBarred(id)).toBe(disabled);
      for (const noIdentityPolicies of [false, true])
        expect(await service.resolve({ ...token, noIdentityPolicies })).toMatchObject({ isDisabled: disabled });
    }
  });

  it('are found until they are merged, also if they appear after the first search', async () => {
    const { stored, duplicates, tell } = world();
    const kept = await stored('Kim@example.com');
    const merged = await stored('kim@example.com');
    await stored('lou@example.com');
    expect(await duplicates()).toEqual([['Kim@example.com', 'kim@example.com']]);
    await stored('Lou@example.com');
    const merge = { to_entity_id: kept.id, from_entity_ids: [merged.id], conflicting_alias_ids_to_keep: kept.aliasId };
    await tell('update', 'entity/merge', merge);
    expect(await duplicates()).toEqual([['lou@example.com', 'Lou@example.com']]);
  });
});
