import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world as identityWorld } from './identity-world.fixture.ts';

function world() {
  const all = identityWorld();
  const merge = (to: string, from: readonly string[], kept?: readonly string[]) =>
    all.tell('update', 'entity/merge', {
      to_entity_id: to,
      from_entity_ids: from,
      ...(kept ? { conflicting_alias_ids_to_keep: kept } : {}),
    });
  const aliasOf = async (id: string): Promise<string> =>
    ((await all.tell('read', `entity/id/${id}`)) as { readonly aliases: readonly { readonly id: string }[] }).aliases[0]
      ?.id ?? '';
  return { ...all, merge, aliasOf };
}

describe('identity/entity/merge', () => {
  it('needs force where two of the entities have a key of one MFA method', async () => {
    const { merge, make, tell, enrolled } = world();
    const [a, b, c] = [await make('entity'), await make('entity'), await make('entity')];
    enrolled.set(a, 'other').set(b, 'totp').set(c, 'totp');
    expect(await merge(a, [b, c])).toEqual([400, expect.stringContaining('conflicting MFA config ID "totp"')]);
    expect(await merge(a, [b])).toBeUndefined();
    expect(await merge(a, [c])).toEqual([400, expect.stringContaining('force')]);
    const forced = { to_entity_id: a, from_entity_ids: [c], force: true };
    expect(await tell('update', 'entity/merge', forced)).toBeUndefined();
  });

  it('gives aliases, groups and tokens to the one that stays', async () => {
    const { service, merge, logIn, make, tell, keys } = world();
    const [ann, role] = [await logIn('ann'), await logIn('role', 'approle_1')];
    const empty = await make('entity', { name: 'empty' });
    await tell('update', `entity/id/${ann}`, { policies: 'own', metadata: 'a=1' });
    await tell('update', `entity/id/${role}`, { policies: 'lost', metadata: 'b=2' });
    const group = await make('group', { name: 'g', policies: 'p', member_entity_ids: [ann, role] });
    const other = await make('group', { name: 'h', policies: 'q', member_entity_ids: [role] });
    expect(await merge(ann, [role, empty])).toBeUndefined();
    expect(await tell('read', `entity/id/${ann}`)).toMatchObject({
      aliases: [{ name: 'ann' }, { name: 'role', canonical_id: ann, merged_from_canonical_ids: [role] }],
      direct_group_ids: [group, other],
      merged_entity_ids: [role, empty],
      metadata: { a: '1' },
      policies: ['own'],
    });
    expect(await tell('read', `entity/id/${role}`)).toBeUndefined();
    expect(await tell('read', `group/id/${group}`)).toMatchObject({ member_entity_ids: [ann] });
    expect(await logIn('role', 'approle_1')).toBe(ann);
    // Tokens of the former entity.
    expect(await service.policiesOf(role, ROOT_NAMESPACE)).toEqual(['own', 'p', 'q']);
    const token = { entityId: role, namespace: ROOT_NAMESPACE, noIdentityPolicies: false };
    expect(await service.resolve(token)).toMatchObject({ id: ann, isDisabled: false, policies: ['own', 'p', 'q'] });
    expect(await service.resolve({ ...token, noIdentityPolicies: true })).toMatchObject({ id: ann, policies: [] });
    expect(await service.isBarred(role)).toBe(false);
    await tell('delete', `entity/id/${ann}`);
    expect(await service.isBarred(role)).toBe(true);
    expect(keys('merged/')).toEqual([]);
    expect(await service.count(ROOT_NAMESPACE)).toBe(0);
  });

  it.each(['source', 'target'])('rejects a disabled source until the %s is changed', async (changed) => {
    const { service, merge, make, tell } = world();
    const to = await make('entity');
    const from = await make('entity', { disabled: true });
    expect(await merge(to, [from])).toEqual([400, expect.stringContaining(`the entity ${from} is disabled`)]);
    expect(await service.isBarred(from)).toBe(true);
    const disabled = changed === 'target';
    await tell('update', `entity/id/${disabled ? to : from}`, { disabled });
    expect(await merge(to, [from])).toBeUndefined();
    expect(await service.isBarred(from)).toBe(disabled);
  });

  it('brings those that were merged before along', async () => {
    const { service, merge, make } = world();
    const [a, b, c] = [await make('entity'), await make('entity'), await make('entity', { policies: 'p' })];
    await merge(b, [a]);
    await merge(c, [b]);
    expect(await service.policiesOf(a, ROOT_NAMESPACE)).toEqual(['p']);
  });

  it('tells which aliases conflict, and keeps the one that is named then', async () => {
    const { ask, merge, logIn, tell, aliasOf } = world();
    const [ann, annie] = [await logIn('ann'), await logIn('annie')];
    const refused = ask('update', 'entity/merge', { to_entity_id: ann, from_entity_ids: annie });
    await expect(refused).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining(`toEntity ID: ${ann}, fromEntity ID: ${annie}`) as unknown,
      data: [
        { alias: 'ann', entity_id: ann, mount: 'userpass', mount_path: 'auth/userpass_1/' },
        { alias: 'annie', entity_id: annie },
      ],
    });
    expect(await merge(ann, [annie], ['other'])).toEqual([400, expect.stringContaining('neither were present')]);
    expect(await merge(ann, [annie], [await aliasOf(annie)])).toBeUndefined();
    expect(await tell('read', `entity/id/${ann}`)).toMatchObject({ aliases: [{ name: 'annie' }] });
    expect(await logIn('annie')).toBe(ann);
    expect(await logIn('ann')).not.toBe(ann);
  });

  it('keeps the alias of the one that stays, if that is named', async () => {
    const { merge, logIn, tell, aliasOf } = world();
    const [ann, annie] = [await logIn('ann'), await logIn('annie')];
    expect(await merge(ann, [annie], [await aliasOf(ann)])).toBeUndefined();
    expect(await tell('read', `entity/id/${ann}`)).toMatchObject({ aliases: [{ name: 'ann' }] });
  });

  it('refuses entities that cannot be merged, and changes none', async () => {
    const { merge, logIn, make, service } = world();
    const [ann, bob, cid] = [await make('entity'), await logIn('bob'), await logIn('cid')];
    const refusals = [
      [await merge('', [bob]), 'missing entity id to merge to'],
      [await merge(ann, []), 'missing entity ids to merge from'],
      [await merge('none', [bob]), 'entity id to merge to is invalid'],
      [await merge(ann, [bob, 'none']), 'entity id to merge from is invalid'],
      [await merge(ann, [ann]), 'to_entity_id should not be present in from_entity_ids'],
      [await merge(ann, [bob, cid]), 'mount accessor userpass_1 found in multiple fromEntities'],
      [await merge(ann, [bob, cid], ['a', 'b']), 'aliases conflicts cannot be resolved with multiple from entity ids'],
    ] as const;
    for (const [outcome, text] of refusals) expect(outcome).toEqual([400, expect.stringContaining(text)]);
    expect(await service.count(ROOT_NAMESPACE)).toBe(3);
  });
});
