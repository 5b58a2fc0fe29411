import { ROOT_NAMESPACE } from '@coffer/sdk';
import { deleteEntity, entityById, putEntity } from './entities.ts';
import { world } from './identity-world.fixture.ts';

describe('entities of logins', () => {
  it('are made at the first login and found at the next', async () => {
    const { service, logIn } = world();
    const id = await logIn('ann');
    expect(await logIn('ann')).toBe(id);
    const entity = await service.entity(id);
    const alias = { mountAccessor: 'userpass_1', name: 'ann', metadata: {}, customMetadata: {} };
    expect(entity?.aliases).toEqual([{ ...alias, id: expect.any(String) }]);
  });

  it.each(['ANN', 'Ann', 'anN'])('are the same for %s', async (name) => {
    const { logIn } = world();
    expect(await logIn(name)).toBe(await logIn('ann'));
  });

  it('are the same however letters are composed', async () => {
    const { logIn } = world();
    expect(await logIn('Zo\u00eb')).toBe(await logIn('zoe\u0308'));
  });

  it.each(['ann ', 'ann\u0000', 'bob', 'ann/x'])('are not the same for %j', async (name) => {
    const { logIn } = world();
    expect(await logIn(name)).not.toBe(await logIn('ann'));
  });

  it('differ by case where the method tells names apart by it, whoever came first', async () => {
    const { claim, logIn, service, transactor } = world();
    const names = ['payroll', 'PAYROLL', 'Payroll'];
    const ids = await Promise.all(names.map((name) => logIn(name, 'approle_1')));
    expect(new Set(ids).size).toBe(3);
    for (const [index, name] of names.entries()) expect((await claim(name, 'approle_1')).id).toBe(ids[index]);
    await transactor.run(async (tx) => {
      const first = await entityById(tx, ids[0] ?? '');
      if (first) await deleteEntity(tx, first);
      expect(await service.findAlias(tx, 'root', 'approle_1', 'payroll')).toBeUndefined();
      expect((await service.findAlias(tx, 'root', 'approle_1', 'PAYROLL'))?.entity.id).toBe(ids[1]);
    });
  });

  it('show the metadata of the newest login, and a token that of its own', async () => {
    const { claim, service } = world();
    const { id } = await claim('role', 'approle_1', { env: 'prod' });
    const version = await service.versionOf(id, ROOT_NAMESPACE);
    await claim('role', 'approle_1', { env: 'dev' });
    expect((await service.entity(id))?.aliases).toMatchObject([{ metadata: { env: 'dev' } }]);
    const seen = async (mountAccessor: string, env: string) =>
      (await service.entityOf({ entityId: id, loginAlias: { mountAccessor, metadata: { env } } }, ROOT_NAMESPACE))
        ?.aliases[0]?.metadata;
    expect(await seen('approle_1', 'prod')).toEqual({ env: 'prod' });
    expect(await seen('other_1', 'prod')).toEqual({});
    expect((await service.entityOf({ entityId: id }, ROOT_NAMESPACE))?.aliases[0]?.metadata).toEqual({});
    expect(await service.versionOf(id, ROOT_NAMESPACE)).toBe(version);
  });

  it('differ from mount to mount', async () => {
    const { logIn } = world();
    expect(await logIn('ann', 'other_1')).not.toBe(await logIn('ann'));
  });

  it('are one for logins at the same time', async () => {
    const { logIn } = world();
    const ids = await Promise.all(Array.from({ length: 10 }, () => logIn('ann')));
    expect(new Set(ids).size).toBe(1);
  });

  it('bar their tokens while disabled, and when they are gone', async () => {
    const { service, transactor, logIn } = world();
    const id = await logIn('ann');
    expect(await service.isBarred(id)).toBe(false);
    const change = (disabled: boolean) =>
      transactor.run(async (tx) => {
        const entity = await entityById(tx, id);
        if (entity) await putEntity(tx, { ...entity, disabled }, entity);
      });
    await change(true);
    expect(await service.isBarred(id)).toBe(true);
    await change(false);
    expect(await service.isBarred(id)).toBe(false);
    await transactor.run(async (tx) => {
      const entity = await entityById(tx, id);
      if (entity) await deleteEntity(tx, entity);
    });
    expect(await service.isBarred(id)).toBe(true);
  });

  it('refuse a login while disabled, and give no policies', async () => {
    const { logIn, claim, service, transactor } = world();
    const id = await logIn('ann');
    await transactor.run(async (tx) => {
      const entity = await entityById(tx, id);
      if (entity) await putEntity(tx, { ...entity, disabled: true, policies: ['p'] }, entity);
    });
    expect(await claim('ann', 'userpass_1')).toEqual({ id, disabled: true });
    expect(await service.policiesOf(id, ROOT_NAMESPACE)).toEqual([]);
  });

  it('refuse names that are none', async () => {
    const { logIn } = world();
    await expect(logIn('')).rejects.toThrow('no usable name');
    await expect(logIn('x'.repeat(5000))).rejects.toThrow('no usable name');
  });

  it('change their version with every change', async () => {
    const { logIn, service, transactor } = world();
    const id = await logIn('ann');
    const before = await service.versionOf(id, ROOT_NAMESPACE);
    await transactor.run(async (tx) => {
      const entity = await entityById(tx, id);
      if (entity) await putEntity(tx, { ...entity, policies: ['p'] }, entity);
    });
    expect(await service.versionOf(id, ROOT_NAMESPACE)).not.toBe(before);
    expect(await service.policiesOf(id, ROOT_NAMESPACE)).toEqual(['p']);
    expect(await service.policiesOf(id, { id: 'other', path: 'other/' })).toEqual([]);
  });

  it('leave nothing behind when they go', async () => {
    const { logIn, store, transactor } = world();
    const id = await logIn('ann');
    await transactor.run(async (tx) => {
      const entity = await entityById(tx, id);
      if (entity) await deleteEntity(tx, entity);
    });
    expect(store.keys({ from: '', to: '~' })).toEqual([]);
  });

  it('cannot take the name of another', async () => {
    const { service, transactor } = world();
    const make = (name: string) =>
      transactor.run((tx) => putEntity(tx, { ...service.newEntity(ROOT_NAMESPACE), name }));
    await make('ann');
    await expect(make('ANN')).rejects.toThrow('entity name is already in use');
  });
});
